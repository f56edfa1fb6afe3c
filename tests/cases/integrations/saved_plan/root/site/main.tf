variable "labels" { type = map(string) }

resource "time_offset" "day" {
  count        = 2
  base_rfc3339 = "2027-01-02T03:04:05Z"
  offset_days  = count.index + 1
  triggers     = merge(var.labels, { team = "web" })
}
