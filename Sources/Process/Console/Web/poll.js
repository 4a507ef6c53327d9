// Repeats requests while the page is visible and not paused.

/** The wait after a slow answer is so many times as long as the answer took. */
const backoff = 5;
const waitMaxMilliseconds = 60000;

let isPaused = false;
const resumptions = new EventTarget();
document.addEventListener("visibilitychange", () => resumptions.dispatchEvent(new Event("change")));

export function togglePause() {
  isPaused = !isPaused;
  resumptions.dispatchEvent(new Event("change"));
  return isPaused;
}

/** Runs `step` now, and again every so many seconds until the signal aborts. */
export async function poll(step, seconds, signal) {
  while (!signal?.aborted) {
    const start = performance.now();
    await step();
    const wait = Math.max(seconds * 1000, Math.min(backoff * (performance.now() - start), waitMaxMilliseconds));
    await new Promise(done => setTimeout(done, wait));
    while ((isPaused || document.hidden) && !signal?.aborted) {
      await new Promise(done => resumptions.addEventListener("change", done, {once: true}));
    }
  }
}
