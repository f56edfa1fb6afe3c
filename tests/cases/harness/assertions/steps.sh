# shellcheck shell=bash
# Each helper passes and fails when it should.
# shellcheck source=tests/support/outcome.sh
. "$SUPPORT/outcome.sh"
exits_with() {
  echo stdout
  echo stderr >&2
  return "$1"
}

for helper in run quiet refused; do
  step "$helper"
  outcome "$helper" exits_with 0
  outcome "$helper" exits_with 3
done

step "same"
outcome same a a
outcome same a '*' context

step "output filters keep the exit code"
terraform() { return 3; }
pulumi() { return 3; }
outcome tf_apply
outcome pu_up
