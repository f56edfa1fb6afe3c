# Sourced by cases about scripts for the Go provider's library. Copies some of them into the case's folder, beside an import map
# that leads to ours.
cp -R "$PROJECT/libraries" "$SANDBOX"
cp ../libraries/typescript/tests/peer/{resource,datasource,lease,action}.ts .
cat > deno.json <<'END'
{ "imports": { "@brad-jones/terraform-provider-denobridge": "../libraries/typescript/compat.ts" } }
END
