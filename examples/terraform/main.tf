# One of each resource that Tocsin supports. See docs/guides/clients.md.
terraform {
  required_providers {
    grafana = { source = "grafana/grafana" }
  }
}

variable "tocsin_url" { type = string }
variable "webhook_url" { type = string }
variable "token" {
  type      = string
  sensitive = true
}
variable "folder_title" { default = "Shop" }
variable "data_source_name" { default = "main" }

provider "grafana" {
  url  = var.tocsin_url
  auth = var.token
}

data "grafana_data_source" "metrics" {
  name = var.data_source_name
}

resource "grafana_folder" "shop" {
  title = var.folder_title
}

resource "grafana_folder" "checkout" {
  title                        = "Checkout"
  parent_folder_uid            = grafana_folder.shop.uid
  prevent_destroy_if_not_empty = true
}

resource "grafana_message_template" "title" {
  name     = "shop"
  template = "{{ define \"shop.title\" }}{{ .CommonLabels.alertname }} in {{ .CommonLabels.grafana_folder }}{{ end }}"
}

resource "grafana_contact_point" "shop" {
  name       = "shop"
  depends_on = [grafana_message_template.title]

  webhook {
    url                 = var.webhook_url
    title               = "{{ template \"shop.title\" . }}"
    basic_auth_user     = "tocsin"
    basic_auth_password = "change me"
  }

  # A new name replaces the contact point, and the policy must never be without one.
  lifecycle {
    create_before_destroy = true
  }
}

resource "grafana_mute_timing" "nights" {
  name               = "nights"
  disable_provenance = true

  intervals {
    times {
      start = "00:00"
      end   = "06:00"
    }
    weekdays = ["monday:friday"]
    location = "Europe/Berlin"
  }
}

resource "grafana_notification_policy" "all" {
  contact_point = grafana_contact_point.shop.name
  group_by      = ["grafana_folder", "alertname"]
  group_wait    = "1s"

  policy {
    mute_timings = [grafana_mute_timing.nights.name]
    matcher {
      label = "severity"
      match = "=~"
      value = "info|warning"
    }
  }

  policy {
    repeat_interval = "1h"
    matcher {
      label = "severity"
      match = "="
      value = "critical"
    }
  }
}

resource "grafana_rule_group" "checkout" {
  name             = "availability"
  folder_uid       = grafana_folder.checkout.uid
  interval_seconds = 10
  depends_on       = [grafana_notification_policy.all]

  rule {
    name      = "AlwaysFiring"
    condition = "B"
    labels    = { severity = "critical" }

    notification_settings {
      contact_point   = grafana_contact_point.shop.name
      group_wait      = "1s"
      repeat_interval = "24h"
    }

    data {
      ref_id         = "A"
      datasource_uid = data.grafana_data_source.metrics.uid
      model          = jsonencode({ refId = "A", expr = "vector(1)", instant = true })
      relative_time_range {
        from = 600
        to   = 0
      }
    }

    data {
      ref_id         = "B"
      datasource_uid = "__expr__"
      model          = jsonencode({ type = "math", expression = "$A > 0" })
      relative_time_range {
        from = 600
        to   = 0
      }
    }
  }
}
