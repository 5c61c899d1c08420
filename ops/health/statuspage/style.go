package statuspage

// style is inline, because the page's content security policy allows no other source.
const style = `
:root { color-scheme: light dark; font: 16px/1.5 system-ui, sans-serif }
body { max-width: 52rem; margin: 2rem auto; padding: 0 1rem }
h1, section { border-left: 6px solid #2e8b57; padding: .5rem 1rem; margin: 1rem 0; background: #8881; overflow-wrap: anywhere }
h1 { font-size: 1.5rem }
.warning { border-color: #c98a00 }
.critical { border-color: #d33 }
code { background: #8882; padding: 0 .25rem; user-select: all }
table { width: 100%; border-collapse: collapse }
th, td { text-align: left; padding: .5rem .25rem; border-bottom: 1px solid #8884 }
`
