/** The default installation on a control plane of three members, with control over which of them a controller uses. */
import { type Member, type ReplicatedPlane, startReplicatedPlane } from "../../../cluster/kube/replicated-plane.ts";
import { NAMESPACE } from "../../harness/configuration.ts";
import { config, type Controller, Installation } from "../../system/api-faults/installation.ts";
import type { Detour } from "../../system/api-faults/proxy.ts";
import { eventually } from "../../system/system.ts";

const LEASES = { apiVersion: "coordination.k8s.io/v1", resource: "leases", namespace: NAMESPACE };
/** The product's defaults. A leader whose renewals hang then has time to send an update after its successor's first. */
const leaderElection = { leaseDuration: "30s", renewDeadline: "20s", retryPeriod: "5s" };

const isWatch = ({ req }: Detour["responses"][number]): boolean => req.url!.includes("watch=true");

export class ReplicatedInstallation extends Installation {
  declare plane: ReplicatedPlane;

  override start(objects: readonly object[]): Promise<void> {
    const controller = { ...config.spec.controller, leaderElection };
    return super.start([{ ...config, spec: { ...config.spec, controller } }, ...objects]);
  }

  protected override startPlane(address: string): Promise<ReplicatedPlane> {
    return startReplicatedPlane(address);
  }

  async roles(): Promise<{ leader: Controller; standby: Controller }> {
    const leader = await this.leader();
    return { leader, standby: this.controllers.find((each) => each !== leader)! };
  }

  /** Lets the member fall behind, and moves every client off it. */
  lag(member: Member): void {
    member.lag();
    this.plane.balancer.cut();
    // Steered connections bypass the load balancer.
    for (const { proxy } of this.controllers) proxy.resetConnections();
  }

  /** Gives the administrator new connections, as the next run of kubectl has. */
  async reconnectAdmin(): Promise<void> {
    const old = this.admin;
    this.admin = this.connect();
    await old.close();
  }

  /** From now on, the controller's new requests whose URL matches go to the member. */
  steer({ proxy }: Controller, member: Member, pattern: RegExp): Detour {
    proxy.detour = { port: member.port, pattern, responses: [] };
    return proxy.detour;
  }

  steerWatches(controller: Controller, member: Member, resources: readonly string[]): Detour {
    return this.steer(controller, member, new RegExp(`/(${resources.join("|")})\\?.*watch=true`));
  }

  /** Breaks the controller's connections, and waits until the member has accepted its watches of these resources. */
  async moveWatches(controller: Controller, member: Member, resources: readonly string[]): Promise<Detour> {
    const detour = this.steerWatches(controller, member, resources);
    controller.proxy.resetConnections();
    await this.awaitWatches(detour, resources);
    return detour;
  }

  async awaitWatches({ responses }: Detour, resources: readonly string[]): Promise<void> {
    const isOpenWatch = (response): boolean =>
      isWatch(response) && response.headersSent && response.statusCode === 200 && !response.closed;
    for (const resource of resources) {
      await eventually(`the member serves a watch of ${resource}`, () =>
        responses.filter(isOpenWatch).some(({ req }) => req.url!.includes(`/${resource}?`)),
      );
    }
  }

  /** Waits until the member has answered a list, or the controller has given up on one. */
  async awaitEndOfList({ responses }: Detour): Promise<void> {
    await eventually("a list has gone to the member", () => responses.some((each) => !isWatch(each) && each.closed));
  }

  async awaitFault({ replica }: Controller, reason: string): Promise<void> {
    await eventually(`the controller reports ${reason}`, () =>
      replica!.faults().some((each) => each.reason === reason),
    );
  }

  /** Tries to create an object through one member, and stores nothing. Resolves with "admitted", or with the error. */
  async tryAt(member: Member, object): Promise<string> {
    const target = await this.targetOf(object.apiVersion, object.kind, object.metadata.namespace);
    const client = this.connect(`https://${this.plane.host}:${member.port}`);
    const result = await client
      .apply(target, object, { fieldManager: "test", dryRun: true })
      .then(() => "admitted", String);
    await client.close();
    return result;
  }

  /** Frees the Lease behind its holder's back, so that the standby need not wait until it expires. */
  async freeLease(): Promise<void> {
    const [{ metadata }] = (await this.admin.list(LEASES)).items;
    await this.admin.mergePatch(LEASES, metadata.name, { spec: { holderIdentity: "" } });
  }
}
