/** Serves Ingresses with the values and opt-ins of a migration report, and the real Coraza as their agent. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mergeAll } from "../../../src/engine/config/index.ts";
import { Folder } from "../../e2e/cli/harness.ts";
import { goProgram } from "../../parts/go-programs.ts";
import { Libraries } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { contextOf } from "../migration/controller.ts";
import { defaultCertificate } from "../nginx/oracle.ts";

export async function withCoraza({ helmValues, optInValues }, objects, use) {
  const folder = new Folder().write({ "config.yaml": optInValues.extraObjects.at(-1).data["config.yaml"] });
  const agent = spawn(goProgram("coraza-agent"), [`${folder.path}/config.yaml`], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  let proxy;
  try {
    const [port] = await once(agent.stdout, "data");
    const extraContext = mergeAll([
      contextOf({ helmValues: mergeAll([helmValues, optInValues]) }),
      { spoaHub: { address: `127.0.0.1:${Number(String(port))}` } },
    ]);
    const libraries = new Libraries({ libraries: ["nginx-ingress", "spoa-hub"], extraContext });
    proxy = await serve(await libraries.put(defaultCertificate, ...objects).render());
    await use(proxy);
  } finally {
    await proxy?.close();
    agent.kill();
    folder.remove();
  }
}
