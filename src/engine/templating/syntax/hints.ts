/** Default hints by error message, for errors that were reported without a hint. */

const HINTS: readonly (readonly [message: RegExp, hint: string])[] = [
  // Syntax.
  [/expecting (\}\}|%\}|%%\}|#\})$/, "close the tag"],
  [/^syntax error: comment not terminated/, "close the comment with #}; comments nest"],
  [/^syntax error: .*not terminated/, "close it with the same quote; for a multi-line string, use `…`"],
  [/has no \{% end %\}/, "close it with {% end %}"],
  [/^syntax error: unexpected end\b/, "remove it, or look for the block that was closed too early"],
  [/^syntax error: unexpected (else|case|default)/, "it must be directly inside an if, for or switch"],
  [
    /^syntax error: unexpected \w+, expecting \w+ or end of tag/,
    "end the innermost block first, or write {% end %} alone",
  ],
  [/^syntax error: missing condition/, "write a condition: {% if x > 1 %}"],
  [/^syntax error: unexpected #\}/, "write {{ `#}` }} for this text"],
  [/^syntax error: cannot use .* as a condition/, "compare with =="],
  [/^syntax error: missing type or value/, "write var x = 1, or var x int"],
  [/^syntax error: unknown escape/, "write \\\\ for a backslash, or use a raw string: `…`"],
  [/^syntax error: a rune literal/, 'strings use double quotes: "…"'],
  [/^syntax error: unexpected text in/, "this file may contain only imports and declarations"],
  [/^syntax error: unexpected \., expecting expression/, "there is no implicit dot; start with a name: extraContext.x"],
  [
    /^syntax error: unexpected \w+, expecting end of tag/,
    "statements follow Go: {% x := 1 %}, {% else if x %}, {% end %}",
  ],
  [/^syntax error/, "see the template language reference"],
  // Names.
  [/^undefined: /, "check the spelling, or declare it first with var"],
  [/redeclared in this block/, "assign with =, or choose another name"],
  [/has no (member|field|method) /, "check its name"],
  [/^no incremental snippet/, "check the group's name"],
  [/ does not exist$/, "check the name; snippets are the keys of templateSnippets"],
  [/ cycle: /, "a template cannot use itself; use a macro for recursion"],
  // Statements.
  [/is not in a loop/, "it ends or continues the loop around it; inside a function use return"],
  [/label not defined/, "put the label before the loop: {% NAME: for … %}"],
  [/evaluated but not used/, "show it with {{ }} or assign it"],
  [/^multiple defaults|^duplicate (case|key)/, "remove one of them"],
  [/^cannot assign to (a member|an element) of resources\./, "watched objects are read-only; copy with merge()"],
  [/^cannot assign to /, "declare a variable with var and assign to that"],
  [/^assignment mismatch/, "use one variable for each value"],
  [/^wrong number of values in return/, "return as many values as the function declares"],
  [/^missing return/, "end the function with return"],
  // Calls and types.
  [
    /^(not enough|too many) arguments/,
    "see the function reference, or for an imported function its snippet and the library reference",
  ],
  [/^cannot use .* in argument/, "convert it: toint(), tofloat(), tostring(), toSlice()"],
  [/^cannot use /, "convert the value, or declare the variable as any"],
  [/^cannot call a value/, "only macros and functions can be called"],
  [/mismatched types/, "convert one of them: toint(), tofloat(), tostring()"],
  [/operator .* not defined on/, "check the operands' types"],
  [/division by zero|divide by zero/, "test the divisor first"],
  [/can only be compared to nil/, "compare len(…) or members, or toJSON() of both"],
  [/cannot compare/, "convert one side, or leave the comparison out"],
  [/^cannot show value of type nil/, "show a value, or leave the tag out"],
  [/^cannot show value/, "show its members, or toJSON() of it"],
  [/^cannot range over/, "range over a slice, a map, a string, or seq(n)"],
  [/^cannot (select|read a member)/, "only maps and objects have members"],
  [/does not support indexing|^cannot slice/, "only slices, maps and strings can be indexed"],
  [/^(invalid index|invalid slice index|index out of range|slice bounds)/, "compare with len(…) first"],
  [/has no length$/, "len takes strings, slices and maps"],
  [/^first argument to append/, "start with a slice: []any{}"],
  [/is not a map$/, "pass a map"],
  [/^constant .* (overflows|truncated)/, "use another type, or int(…) of a value"],
  [/^(cannot convert|interface conversion|invalid type assertion)/, "check the type first: v, ok := x.(T)"],
  [/use of untyped nil|expression has no value/, "use an expression that has a value"],
  [/cannot (indirect|take address)/, "pointers point to variables, fields and elements"],
  [
    /is not supported|are not supported/,
    "see “Differences from Scriggo and Go HAPTIC” in the template language reference",
  ],
  [/nil function/, "check it: {% if f != nil %}"],
  [/^comparing uncomparable/, "compare members, or toJSON() of both"],
  [/^cannot order/, "convert both with toint() or tostring()"],
  [/nested more than|nested too deep/, "check for infinite recursion"],
  [/work budget|too much text|more than \d+ MiB|too many$/, "check for an infinite loop, or process fewer items"],
  [/^duplicate argument|redeclared/, "choose another name"],
];

/** The default hint for an error message, if there is one. */
export function hintFor(message: string): string | undefined {
  for (const [pattern, hint] of HINTS) if (pattern.test(message)) return hint;
  return undefined;
}
