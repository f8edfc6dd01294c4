// The project's own lint rules, as an ESLint-compatible plugin for oxlint. .oxlintrc.json says where each applies.
// An exception is a comment `oxlint-disable-next-line haptic/RULE -- REASON`.

/** Forbids timers. Timing belongs in a state machine, or in an RxJS stream that a state machine invokes. */
const noTimers = {
  meta: {
    type: "problem",
    messages: { timer: "`{{name}}`: a timer belongs in a statechart (`after`) or an RxJS stream." },
  },
  create(context) {
    const report = (node, name) => context.report({ node, messageId: "timer", data: { name } });
    return {
      CallExpression(node) {
        if (node.callee.type === "Identifier" && ["setTimeout", "setInterval"].includes(node.callee.name)) {
          report(node, node.callee.name);
        }
      },
      ImportDeclaration(node) {
        if (/^(node:)?timers(\/promises)?$/.test(node.source.value)) report(node, node.source.value);
      },
    };
  },
};

/**
 * Forbids reading the clock or generating random values directly: they must be parameters, so that tests can control
 * them. Passing the function as a default (`now = Date.now`) is allowed.
 */
const noAmbientTime = {
  meta: {
    type: "problem",
    messages: { ambient: "`{{name}}` makes behaviour depend on the machine: take it as a parameter." },
  },
  create(context) {
    const ambient = new Set(["Date.now", "Math.random", "performance.now", "crypto.randomUUID"]);
    return {
      CallExpression(node) {
        const { callee } = node;
        if (
          callee.type === "MemberExpression" &&
          callee.object.type === "Identifier" &&
          callee.property.type === "Identifier"
        ) {
          const name = `${callee.object.name}.${callee.property.name}`;
          if (ambient.has(name)) context.report({ node, messageId: "ambient", data: { name: `${name}()` } });
        }
        if (callee.type === "Identifier" && callee.name === "randomUUID") {
          context.report({ node, messageId: "ambient", data: { name: "randomUUID()" } });
        }
      },
      NewExpression(node) {
        if (node.callee.type === "Identifier" && node.callee.name === "Date" && node.arguments.length === 0) {
          context.report({ node, messageId: "ambient", data: { name: "new Date()" } });
        }
      },
    };
  },
};

/** An Observable's error without a handler is thrown later, from a timer, where nobody can catch it. */
const subscribeHandlesErrors = {
  meta: { type: "problem", messages: { missing: "Give `subscribe` an error handler: `subscribe({ next, error })`." } },
  create(context) {
    const nameOf = (node) => {
      if (node.type === "Identifier") return node.name;
      return node.type === "MemberExpression" && !node.computed ? node.property.name : "";
    };
    return {
      CallExpression(node) {
        const { callee } = node;
        if (callee.type !== "MemberExpression" || callee.computed || callee.property.name !== "subscribe") return;
        // The event bus and XState actors also have a `subscribe` method, but they are not Observables.
        if (/(bus|actor|actorRef)$/i.test(nameOf(callee.object))) return;
        const [observer, onError] = node.arguments;
        const handles =
          observer !== undefined &&
          (observer.type === "ObjectExpression"
            ? observer.properties.some((one) => one.type === "SpreadElement" || (one.key && one.key.name === "error"))
            : onError !== undefined || !/Function/.test(observer.type));
        if (!handles) context.report({ node, messageId: "missing" });
      },
    };
  },
};

/** A skipped test must state its reason, by using test/support/skip.ts. */
const noSkippedTests = {
  meta: {
    type: "problem",
    messages: { skipped: "`{{name}}`: do not skip tests. Declare a missing dependency with needing()." },
  },
  create(context) {
    return {
      CallExpression(node) {
        const { callee } = node;
        if (callee.type !== "MemberExpression" || callee.object.type !== "Identifier" || callee.computed) return;
        const name = `${callee.object.name}.${callee.property.name}`;
        if (/^(test|suite|it|describe)\.(only|skip|todo)$/.test(name)) {
          context.report({ node, messageId: "skipped", data: { name } });
        }
      },
    };
  },
};

/** uvu treats a string in `assert.throws(fn, "text")` as the failure message, and then accepts any error. */
const throwsNeedsMatcher = {
  meta: {
    type: "problem",
    messages: { any: "This accepts any error. Pass a RegExp or a predicate as the second argument." },
  },
  create(context) {
    return {
      CallExpression(node) {
        if (node.callee.object?.name !== "assert" || node.callee.property?.name !== "throws") return;
        const matcher = node.arguments[1];
        if (typeof matcher?.value === "string" || matcher?.type === "TemplateLiteral") {
          context.report({ node, messageId: "any" });
        }
      },
    };
  },
};

/** `const [a, b] = [x, y]` makes the reader pair names and values by position. Taking apart a spread is allowed. */
const noTupleDeclaration = {
  meta: { type: "suggestion", messages: { tuple: "Declare each variable in a statement of its own." } },
  create(context) {
    return {
      VariableDeclarator(node) {
        const value = node.init?.type === "TSAsExpression" ? node.init.expression : node.init;
        if (node.id.type !== "ArrayPattern" || value?.type !== "ArrayExpression") return;
        if (value.elements.some((element) => element?.type === "SpreadElement")) return;
        context.report({ node, messageId: "tuple" });
      },
    };
  },
};

export default {
  meta: { name: "haptic" },
  rules: {
    "no-timers": noTimers,
    "no-ambient-time": noAmbientTime,
    "subscribe-handles-errors": subscribeHandlesErrors,
    "no-tuple-declaration": noTupleDeclaration,
    "no-left-out-tests": noSkippedTests,
    "throws-needs-matcher": throwsNeedsMatcher,
  },
};
