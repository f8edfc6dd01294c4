/** An installation with the tenant `marker`, whose endpoint shows how far the pods have followed the writes. */
import { eventually as poll } from "../../../support/poll.ts";
import { readAnswers } from "../answers.ts";
import { endpoints, ingress, workload } from "../objects.ts";
import { eventually } from "../system.ts";
import { Installation } from "./installation.ts";
import { routable } from "./proxy.ts";

export function storable(object: object): object {
  if (object.kind !== "EndpointSlice") return object;
  return { ...object, endpoints: object.endpoints.map(({ addresses }) => ({ addresses: addresses.map(routable) })) };
}

export class MarkedInstallation extends Installation {
  #marks = 0;

  override start(objects: readonly object[]): Promise<void> {
    return super.start([...workload("marker"), ingress("marker", "site", ["/"]), ...objects].map(storable));
  }

  async leaderStates(): Promise<Record<string, unknown>> {
    return (await this.leader()).replica!.states();
  }

  /** Moves another tenant's endpoint, and waits until every pod follows. */
  async moveEndpoint(): Promise<void> {
    const color = ++this.#marks % 2 === 0 ? "blue" : "green";
    await this.apply(storable(endpoints("marker", color)));
    await poll("the endpoint has reached every pod", () => readAnswers(this, { "marker.test/": color }), 60_000, 20);
  }

  /** Waits until the pods serve all writes so far. */
  async settle(): Promise<void> {
    await this.moveEndpoint();
    await eventually("no edit waits for policies", async () =>
      Object.keys(await this.leaderStates()).every((name) => !name.startsWith("confirmation:")),
    );
    await this.moveEndpoint();
    // An update changes servers before maps.
    await this.moveEndpoint();
  }
}
