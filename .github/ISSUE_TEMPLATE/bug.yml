name: Bug
description: A notification was missing, late or duplicated, or something else went wrong.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: Remove passwords and webhook URLs from what you paste. Report vulnerabilities privately, as SECURITY.md describes.
  - type: textarea
    attributes: { label: 'What happened, and what did you expect?' }
    validations: { required: true }
  - type: input
    attributes:
      label: Version and installation
      description: The output of `--version`, and whether you use Helm, Docker or a package.
    validations: { required: true }
  - type: textarea
    attributes:
      label: Output of `tocsin doctor` and `tocsin why ALERTNAME`
      render: text
  - type: textarea
    attributes: { label: 'Flags, configuration and logs', render: text }
