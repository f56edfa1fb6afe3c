# shellcheck shell=bash
# Saved plans under OpenTofu, which does not tell providers that it is applying.
# needs: go_providers, tofu
# guard
shared=$PROJECT/tests/cases/integrations/saved_plan
cp -r "$shared"/{root,gate.py,events.py,integrations.toml} .
export host=tofu
# shellcheck source=/dev/null
. "$shared/steps.sh"
