prefix = "testing"
