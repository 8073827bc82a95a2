# A change to old.yml that looks harmless: the shop team wants fewer messages about alerts that end by themselves.
global:
  slack_api_url: https://slack.example.com/hook

route:
  receiver: platform-chat
  group_by: [alertname, service, cluster]
  group_wait: 30s
  group_interval: 5m
  repeat_interval: 12h
  routes:
    - matchers: [team="shop"]
      receiver: shop-chat
      group_wait: 5m
    - matchers: [severity="critical"]
      receiver: oncall-pager
      continue: true
    - matchers: [team="search"]
      receiver: search-chat

receivers:
  - name: oncall-pager
    pagerduty_configs: [{ routing_key: example }]
  - name: platform-chat
    slack_configs: [{ channel: '#platform', send_resolved: true }]
  - name: shop-chat
    slack_configs: [{ channel: '#shop', send_resolved: true }]
  - name: search-chat
    slack_configs: [{ channel: '#search', send_resolved: true }]

inhibit_rules:
  - source_matchers: [alertname="PostgresPrimaryDown"]
    target_matchers: [depends_on="orders-db"]
    equal: [cluster]
