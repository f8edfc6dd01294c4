/** Prometheus metrics whose values are read at each scrape. */
import { Counter, Gauge, type Registry } from "@prometheus-io/client";

/** One series of a metric: its labels and its value. */
type Sample = readonly [labels: Readonly<Record<string, string>>, value: number];

/** A metric without labels reads a number. Otherwise it reads all its series, and loses the ones that are left out. */
type Read = () => number | readonly Sample[] | Promise<readonly Sample[]>;

export interface ScrapedMetrics {
  readonly gauge: (name: string, help: string, read: Read, labelNames?: readonly string[]) => void;
  readonly counter: (name: string, help: string, read: Read, labelNames?: readonly string[]) => void;
}

export function createScrapedMetrics(registry: Registry): ScrapedMetrics {
  const register =
    (Metric: typeof Gauge | typeof Counter): ScrapedMetrics["gauge"] =>
    (name, help, read, labelNames = []) => {
      const collect = async (): Promise<void> => {
        const result = await read();
        metric.reset();
        // A reset gives a metric without labels the value 0.
        if (labelNames.length === 0) metric.remove({});
        const samples: readonly Sample[] = typeof result === "number" ? [[{}, result]] : result;
        for (const [labels, value] of samples) {
          if (metric instanceof Gauge) metric.set(labels, value);
          else metric.inc(labels, value);
        }
      };
      const metric = new Metric({ name, help, labelNames, registers: [registry], collect });
    };
  return { gauge: register(Gauge), counter: register(Counter) };
}
