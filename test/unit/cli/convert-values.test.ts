import { test } from "uvu";
import * as assert from "uvu/assert";
import { PolicySchema } from "../../../src/toolkit/migration/convert/values.ts";

test("convert writes JWT providers and claim values as a policy's objects", () => {
  const schema = new PolicySchema();
  const toField = (name, type, items) =>
    schema.toField({ field: `authentication.jwt.${name}`, type, isList: true }, items, "shop").authentication.jwt[name];
  assert.equal(toField("providers", "providers", ["corp", "entra=api://a"]), [
    { name: "corp" },
    { name: "entra", audience: "api://a" },
  ]);
  assert.equal(toField("claimValues", "claim-values", ["custom:dn=cn=a"]), [{ claim: "custom:dn", value: "cn=a" }]);
});

test.run();
