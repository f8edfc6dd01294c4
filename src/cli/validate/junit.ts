/** The JUnit XML report, for CI systems. */
import type { SuiteResult, TestResult } from "../../adapters/validation/index.ts";
import { formatAssertion } from "./summary.ts";

/** XML 1.0 cannot represent most control characters, even as references. */
function escapeXml(text: string): string {
  return text
    .replaceAll(/(?![\t\n\r])[\p{Cc}\uFFFE\uFFFF]/gu, "\uFFFD")
    .replaceAll(/[<>&"]/g, (char) => `&#${char.charCodeAt(0)};`);
}

function element(name: string, attributes: Readonly<Record<string, string | number>>, content = ""): string {
  const pairs = Object.entries(attributes).map(([key, value]) => ` ${key}="${escapeXml(String(value))}"`);
  return `<${name}${pairs.join("")}>${content}</${name}>`;
}

function testCase({ testName, duration, skipped, assertions }: TestResult, suite: string): string {
  const failed = assertions.filter(({ passed }) => !passed);
  const [first] = failed;
  const attributes = { name: testName, classname: suite, time: duration, ...first?.position };
  if (skipped !== undefined) return element("testcase", attributes, element("skipped", { message: skipped }));
  const details = escapeXml(failed.map(formatAssertion).join("\n"));
  return element(
    "testcase",
    attributes,
    first && element("failure", { type: first.type, message: first.error ?? "" }, details),
  );
}

export function formatJunit(result: Omit<SuiteResult, "haproxyChecks">, name: string): string {
  const totals = { name, tests: result.totalTests, failures: result.failedTests, errors: 0, time: result.duration };
  const cases = result.tests.map((test) => `    ${testCase(test, name)}\n`).join("");
  const suite = element("testsuite", { ...totals, skipped: result.skippedTests }, `\n${cases}  `);
  return `<?xml version="1.0" encoding="UTF-8"?>\n${element("testsuites", totals, `\n  ${suite}\n`)}\n`;
}
