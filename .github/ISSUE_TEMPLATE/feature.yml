name: Feature
description: There is something that you cannot do with Tocsin.
labels: [enhancement]
body:
  - type: textarea
    attributes: { label: 'What do you want to do, and why?' }
    validations: { required: true }
  - type: textarea
    attributes: { label: 'What do you do today instead?' }
