package setup

// style is inline, because the page's content security policy allows no other source.
const style = `
:root { color-scheme: light dark; --ground: #f3f5f4; --surface: #fff; --text: #192422; --muted: #54625f; --accent: #0b6b66; --danger: #b3261e; }
@media (prefers-color-scheme: dark) {
  :root { --ground: #111615; --surface: #1a201f; --text: #e4eae8; --muted: #a5b2af; --accent: #6fd3c7; --danger: #ffb4ab; }
}
body { max-width: 44rem; margin: auto; padding: 1rem; font: 1rem/1.5 system-ui, sans-serif; color: var(--text); background: var(--ground); }
header, form { display: flex; flex-wrap: wrap; gap: .5rem 1rem; align-items: center; justify-content: space-between; }
h1 { margin: .5rem 0; font-size: 1.5rem; }
h2 { margin: 0; font-size: 1.1rem; }
section { display: flow-root; margin: 1rem 0; padding: 1.25rem; border-radius: 14px; background: var(--surface); }
p, dl { margin: .75rem 0 0; overflow-wrap: anywhere; }
a { color: var(--accent); }
input, button, .button { padding: .6rem 1rem; border: 1px solid var(--muted); border-radius: 8px; font: inherit; }
input { flex: 1 1 10rem; min-width: 0; }
button, .button { display: inline-block; border-color: transparent; color: var(--surface); background: var(--accent); text-decoration: none; cursor: pointer; }
img { float: right; margin-left: 1rem; border-radius: 8px; image-rendering: pixelated; }
dl { display: grid; grid-template-columns: max-content 1fr; gap: .4rem 1.5rem; }
dt { color: var(--muted); }
dd { margin: 0; }
dd, code { -webkit-user-select: all; user-select: all; }
code { display: block; padding: .75rem; border-radius: 8px; background: var(--ground); font-size: 1.1rem; text-align: center; }
[role=alert] { color: var(--danger); font-weight: 600; }
@media (max-width: 36rem) { img, .scan { display: none; } dl { display: block; } dt { margin-top: .5rem; } label { width: 100%; } }
`
