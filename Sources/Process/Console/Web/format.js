// Figures as text. A figure that is not known is a dash.

export const unknown = "–";

const known = format => value => value === null || value === undefined ? unknown : format(value);

export const whole = known(number => Math.round(number).toLocaleString("en"));

export const figure = known(number => Math.abs(number) >= 100 ? whole(number) : String(+number.toPrecision(2)));

export const percent = known(share => `${figure(share < 0.001 ? 0 : 100 * share)} %`);

export const size = known(bytes => {
  const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
  const unit = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  const scaled = bytes / 1024 ** unit;
  return `${unit && scaled < 100 ? scaled.toFixed(1) : Math.round(scaled)} ${units[unit]}`;
});

/** A span that is measured in seconds or more. Clocks of two nodes may make it negative. */
export const duration = known(seconds => {
  if (seconds < 120) return `${Math.max(0, Math.round(seconds))} s`;
  if (seconds < 7200) return `${Math.round(seconds / 60)} min`;
  return seconds < 172800 ? `${Math.round(seconds / 3600)} h` : `${Math.round(seconds / 86400)} days`;
});

export const latency = known(seconds => {
  if (seconds >= 120) return duration(seconds);
  return seconds >= 1 ? `${figure(seconds)} s` : `${figure(seconds * 1000)} ms`;
});

export const offset = known(seconds => (seconds < 0 ? "−" : seconds > 0 ? "+" : "") + latency(Math.abs(seconds)));

/** In the browser's time zone, with the day if that is not today. */
function clockTime(seconds, options) {
  const date = new Date(seconds * 1000);
  const day = date.toDateString() === new Date().toDateString() ? {} : {month: "short", day: "numeric"};
  return date.toLocaleString(undefined, {...day, hour: "2-digit", minute: "2-digit", hourCycle: "h23", ...options});
}

export const minute = known(seconds => clockTime(seconds));
export const moment = known(seconds => clockTime(seconds, {second: "2-digit"}));

export function count(number, name) {
  return `${whole(number)} ${name}${number === 1 ? "" : "s"}`;
}

/** The catalog calls a schema of another database "database␟schema". */
export function qualified(name) {
  return name.replace("\x1f", ".");
}
