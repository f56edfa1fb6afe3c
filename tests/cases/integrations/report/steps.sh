# shellcheck shell=bash
# The report lists a misconfigured policy and a failed create, and honours its `values` setting.
# needs: deno, terraform
# guard
export DENOBRIDGE_INTEGRATIONS=$PWD/integrations.toml
rows() { sed -n '/id="resources"/,/<\/table>/p' report/*.html | grep '<td>' | sed 's|</td>|;|g; s/<[^>]*>//g' | cut -d ';' -f 1-3; }

step "integrations check rejects a misspelt hook"
HOOK=preApply refused denobridge integrations check | grep -E 'error:|hint:'

for launcher in "env" "denobridge run --"; do
  rm -rf report record.json terraform.tfstate
  read -ra apply <<< "$launcher terraform apply -auto-approve"

  step "$launcher: a misspelt hook"
  HOOK=preApply refused "${apply[@]}" | grep -o 'the integration cannot be enforced'
  on_disk record.json
  rows
  rm -r report

  step "$launcher: one of two creates fails"
  HOOK=pre-apply refused "${apply[@]}" > /dev/null
  rows
  nowhere private-value report
done
