// The project's own lint rules, as an ESLint-compatible plugin for oxlint. .oxlintrc.json says where each applies.
// An exception is a comment `oxlint-disable-next-line haptic/RULE -- REASON`. Those of `no-timers` are its option.

const TIMER_FUNCTIONS = new Set(["setTimeout", "setInterval", "sleep"]);
const TIMER_METHODS = new Set(["AbortSignal.timeout", "Atomics.wait", "Atomics.waitAsync"]);
const TIMER_MODULE = /^(node:)?timers(\/promises)?$/;
const RXJS_MODULE = /^rxjs(\/operators)?$/;
const RXJS_TIMERS =
  /^(timer|interval|delay|timeout|timeoutWith|retry|repeat|asyncScheduler|(audit|buffer|debounce|sample|throttle|window)Time)$/;

/** The timer that a member expression refers to, such as `setTimeout` for `clock.setTimeout`. */
function timerOfMember({ object, property, computed }) {
  const name = computed ? property.value : property.name;
  if (TIMER_FUNCTIONS.has(name)) return name;
  const method = `${object.name ?? object.property?.name}.${name}`;
  return TIMER_METHODS.has(method) ? method : undefined;
}

/** The timer that an import gives access to. Without a `name`, it imports the whole module. */
function timerOfImport(source, name) {
  // `setImmediate` only yields to the event loop.
  if (TIMER_MODULE.test(source)) return name === "setImmediate" ? undefined : "node:timers";
  if (RXJS_MODULE.test(source) && (name === undefined || RXJS_TIMERS.test(name))) return "rxjs";
  return TIMER_FUNCTIONS.has(name) ? name : undefined;
}

/**
 * Forbids timers, because timing belongs in a state machine. The option lists the exceptions, as
 * `{ FILE: { TIMER: REASON } }`. An exception that its file no longer needs is an error too.
 */
const noTimers = {
  meta: {
    type: "problem",
    schema: [{ type: "object", additionalProperties: { type: "object", additionalProperties: { type: "string" } } }],
    messages: {
      timer: "`{{name}}`: a timer belongs in a statechart (`after`). Otherwise give the reason in .oxlintrc.json.",
      unused: "This file does not use `{{name}}`. Remove its exception from .oxlintrc.json.",
    },
  },
  create(context) {
    const exceptions = Object.entries(context.options[0] ?? {});
    const [, reasons = {}] = exceptions.find(([file]) => context.filename.endsWith(`/${file}`)) ?? [];
    const unused = new Set(Object.keys(reasons));
    const check = (node, name) => {
      unused.delete(name);
      if (name !== undefined && !reasons[name]) context.report({ node, messageId: "timer", data: { name } });
    };
    // A call of an imported timer counts as its import, whatever its local name is.
    const imported = new Set();
    return {
      ImportDeclaration(node) {
        for (const specifier of node.specifiers) {
          if (node.importKind === "type" || specifier.importKind === "type") continue;
          const name = timerOfImport(node.source.value, specifier.imported?.name);
          if (name !== undefined) imported.add(specifier.local.name);
          check(specifier, name);
        }
      },
      ImportExpression: (node) => check(node, timerOfImport(node.source.value)),
      MemberExpression: (node) => check(node, timerOfMember(node)),
      CallExpression(node) {
        const { name } = node.callee;
        if (TIMER_FUNCTIONS.has(name) && !imported.has(name)) check(node, name);
      },
      "Program:exit"(node) {
        for (const name of unused) context.report({ node, messageId: "unused", data: { name } });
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

/** These take a description and a function too, but call it until it returns something. */
const POLLING_FUNCTIONS = new Set(["eventually", "until", "waitFor"]);

/** Test files have many names for `test`, so this matches every call with a title and a function. */
function isTestBody(node) {
  const call = node?.parent;
  if (call?.type !== "CallExpression" || call.callee.type !== "Identifier") return false;
  const [title] = call.arguments;
  const hasTitle = title.value?.includes?.(" ") || title.type === "TemplateLiteral";
  return hasTitle && !POLLING_FUNCTIONS.has(call.callee.name);
}

const enclosingFunction = (node) => (!node || /Function/.test(node.type) ? node : enclosingFunction(node.parent));

/** A test that cannot run must count as skipped and state its reason, by using test/support/skip.ts. */
const noSkippedTests = {
  meta: {
    type: "problem",
    messages: {
      skipped: "`{{name}}`: do not skip tests. Declare a missing dependency with needing().",
      returns: "This test can pass without an assertion. Skip it with needing() or fromHaproxy().",
    },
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
      ReturnStatement(node) {
        const body = enclosingFunction(node);
        if (node.argument || !isTestBody(body)) return;
        const before = context.sourceCode.text.slice(body.body.range[0], node.range[0]);
        if (!before.includes("assert")) context.report({ node, messageId: "returns" });
      },
      IfStatement(node) {
        const body = enclosingFunction(node);
        const isWholeBody = isTestBody(body) && node.parent === body.body && body.body.body.length === 1;
        if (isWholeBody && !node.alternate) context.report({ node, messageId: "returns" });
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
