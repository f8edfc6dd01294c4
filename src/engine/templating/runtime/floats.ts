/** Float formatting as in Go's strconv. JavaScript's own methods round ties away from zero; Go rounds them to even. */

/** `value × 10^places`, rounded half to even. */
function scale(value: number, places: number): bigint {
  let whole = value;
  let denominator = 10n ** BigInt(Math.max(-places, 0));
  for (; !Number.isInteger(whole); whole *= 2) denominator *= 2n;
  const numerator = BigInt(whole) * 10n ** BigInt(Math.max(places, 0));
  const quotient = numerator / denominator;
  const twiceRest = 2n * (numerator % denominator);
  return twiceRest > denominator || (twiceRest === denominator && quotient % 2n === 1n) ? quotient + 1n : quotient;
}

/** `count` significant digits (0: the fewest that identify the value), and the exponent of the first. */
function significantDigits(value: number, count: number): [digits: string, exponent: number] {
  const [mantissa = "", power] = value.toExponential(count === 0 ? undefined : 100).split("e");
  const exponent = Number(power);
  if (count === 0) return [mantissa.replace(".", ""), exponent];
  const digits = String(scale(value, count - 1 - exponent)).padStart(count, "0");
  return [digits.slice(0, count), exponent + digits.length - count];
}

function positional(digits: string, exponent: number): string {
  if (exponent < 0) return `0.${"0".repeat(-exponent - 1)}${digits}`;
  const point = exponent + 1;
  return digits.length <= point ? digits.padEnd(point, "0") : `${digits.slice(0, point)}.${digits.slice(point)}`;
}

const scientific = (digits: string, exponent: number): string =>
  `${positional(digits, 0)}e${exponent < 0 ? "-" : "+"}${String(Math.abs(exponent)).padStart(2, "0")}`;

/** `verb` is e, f or g. A precision of -1 uses the fewest digits that identify the value. */
export function formatFloat(value: number, verb: string, precision: number): string {
  if (Number.isNaN(value)) return "NaN";
  if (!Number.isFinite(value)) return value > 0 ? "+Inf" : "-Inf";
  if (value < 0) return `-${formatFloat(-value, verb, precision)}`;
  if (verb === "e") return scientific(...significantDigits(value, precision + 1));
  if (verb === "f") {
    if (precision < 0) return positional(...significantDigits(value, 0));
    const digits = String(scale(value, precision));
    return positional(digits, digits.length - 1 - precision);
  }
  const count = precision < 0 ? 0 : Math.max(precision, 1);
  const [digits, exponent] = significantDigits(value, count);
  const write = exponent < -4 || exponent >= (count || 6) ? scientific : positional;
  return write(digits.replace(/0+$/, "") || "0", exponent);
}
