// The browser's half of rigactions_test.go.
globalThis.rig = {
  sleep: (setTimer => ms => new Promise(done => setTimer(done, ms)))(setTimeout), // not affected by holdTimers

  // Gives the result once the condition holds, or false after a few seconds. Polling in the page costs far less than through DevTools.
  async until(condition, result) {
    for (let pause = 10; pause < 400; pause *= 1.25) {
      try {
        if (await condition()) return result();
      } catch {
        // What the condition refers to does not exist yet.
      }
      await rig.sleep(pause);
    }
    return false;
  },

  // The timers that close toasts (src/kit/toast.tsx). A slow test must not lose a toast, and a fast one must not wait for it to go.
  // So they run only when a toast is in the way.
  toastTimers: [],

  names: e => [e.getAttribute('aria-label'), e.innerText, ...[...(e.labels ?? [])].map(label => label.innerText)].map(name => name?.trim() ?? ''),

  // The visible element that fits best: one in the uppermost menu or dialog first, and one with exactly that text before one that contains it.
  find(selector, text = '') {
    const top = document.querySelector(':popover-open') ?? [...document.querySelectorAll(':modal')].at(-1);
    const found = [...document.querySelectorAll(selector)].filter(e => e.checkVisibility({ visibilityProperty: true }) && rig.names(e).some(name => name.includes(text)));
    const rank = e => (top?.contains(e) ? 2 : 0) + (text && rig.names(e).includes(text) ? 1 : 0);
    return found.sort((a, b) => rank(b) - rank(a))[0];
  },

  // Whether the element accepts a click in its middle. rig.aimed says where that is.
  // A busy button ignores clicks, and stays busy for a moment after its dialog has disappeared.
  aim(e) {
    e.scrollIntoView({ block: 'nearest', inline: 'nearest' });
    const box = e.getClientRects()[0];
    rig.aimed = [box.x + box.width / 2, box.y + box.height / 2];
    rig.target = e;
    const hit = document.elementFromPoint(...rig.aimed);
    if (hit?.closest('.toasts') && !e.closest('.toasts')) rig.toastTimers.splice(0).forEach(run => run());
    return !e.disabled && e.ariaDisabled !== 'true' && e.contains(hit);
  },

  // A live page may move the target away before the click comes. That click does nothing, and missed() tells of it.
  guard() {
    const target = rig.target, over = new AbortController();
    let missed = false;
    addEventListener('click', event => {
      missed = target.isConnected && !target.contains(event.target);
      if (missed) { event.preventDefault(); event.stopImmediatePropagation(); }
    }, { capture: true, once: true, signal: over.signal });
    rig.missed = () => { over.abort(); return missed; };
    return rig.aimed;
  },

  // A busy browser handles keys and clicks before timers that are due. From here on such timers wait for runTimers().
  // With `delay`, the timers of that many milliseconds wait instead.
  holdTimers(delay = 0) {
    const setTimer = setTimeout, held = [];
    globalThis.setTimeout = (run, ms, ...rest) => ((ms ?? 0) != delay ? setTimer(run, ms, ...rest) : held.push(() => run(...rest)) && 0);
    rig.runTimers = () => { globalThis.setTimeout = setTimer; held.forEach(run => run()); };
  },

  // The document of the open message that has a text.
  mail: (text = '') => [...document.querySelectorAll('.message iframe')].map(f => f.contentDocument).find(d => d.body?.textContent.includes(text)),

  allRules: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa'],
  layoutRules: ['target-size', 'scrollable-region-focusable'],

  async violations(runOnly) {
    const { violations } = await axe.run({ iframes: false, resultTypes: ['violations'], runOnly });
    return violations.map(v => `${v.id}, ${v.nodes.length} times: ${v.nodes[0].html}\n${v.nodes[0].failureSummary}`).join('\n');
  },
};

{
  const setTimer = setTimeout, toastMs = 8000;
  globalThis.setTimeout = (run, ms, ...rest) => (ms === toastMs && String(run).includes('.toasts') ? rig.toastTimers.push(run) && 0 : setTimer(run, ms, ...rest));
}
