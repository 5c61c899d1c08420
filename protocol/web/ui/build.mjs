// Builds src/ into the folder that is named. Run it by "make page".
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const read = (...path) => readFileSync(join(...path), 'utf8');

const esbuild = (dir, ...what) => execFileSync('go', ['tool', 'esbuild', ...what, '--bundle', '--format=esm', '--minify',
  '--target=chrome114,firefox125,safari17', '--charset=utf8', '--legal-comments=none', '--log-level=warning', `--outdir=${dir}`], { stdio: 'inherit' });

// Each entry imports the one before it: main.tsx, more.ts, calendar/main.tsx. So esbuild puts all of main.tsx into one
// shared chunk, which becomes page.js, and all of more.ts into another, which becomes more.js.
function webmailScripts(dir) {
  esbuild(dir, 'main=src/main.tsx', 'more=src/more.ts', 'calendar=src/calendar/main.tsx', '--splitting', '--chunk-names=[hash]');
  const [, pageChunk] = /"\.\/(\w+\.js)"/.exec(read(dir, 'main.js'));
  const [, partsAlias, moreChunk] = /import\{([\w$]+)[^}]*\}from"\.\/(\w+\.js)"/.exec(read(dir, 'more.js'));
  const script = name => read(dir, name).replaceAll(`"./${pageChunk}"`, '"./page.js"');
  const more = script(moreChunk);
  const exported = more.slice(more.lastIndexOf('export{') + 'export{'.length).split(/[,}]/).map(entry => entry.split(' as '));
  const [parts] = exported.find(names => names.at(-1) === partsAlias);
  // The URL of more.js has a query (core/build.ts). An import by any other URL would run the script a second time.
  const importMore = (_, names) => `const{${names.replaceAll(' as ', ':')}}=await import(MORE_URL)`;
  return {
    page: script(pageChunk),
    more: `globalThis.MORE_URL=import.meta.url;${more}export{${parts} as parts};\n`,
    calendar: script('calendar.js').replace(new RegExp(`import\\{([^}]*)\\}from"\\./${moreChunk}"`), importMore),
  };
}

// admin.js and worker.js stand alone.
function bundle() {
  const dir = mkdtempSync(join(tmpdir(), 'page-'));
  try {
    const webmail = webmailScripts(dir);
    esbuild(dir, 'admin=src/admin/main.tsx', 'calendar-only=src/calendar/calendar.css');
    esbuild(dir, 'src/app/worker.ts');
    return { ...webmail, worker: read(dir, 'worker.js'), css: read(dir, 'more.css'), calendarCSS: read(dir, 'calendar-only.css'), admin: read(dir, 'admin.js'), adminCSS: read(dir, 'admin.css') };
  } finally {
    rmSync(dir, { recursive: true });
  }
}

const locales = '../../../internal/i18n/locales';

// Returns, as JSON by language, the translations in the given subfolders whose code is wanted.
function translations(folders, wanted = () => true) {
  const filesIn = dir => (existsSync(dir) ? readdirSync(dir).filter(name => name.endsWith('.json')).sort().map(name => join(dir, name)) : []);
  const entries = language => folders.flatMap(folder => filesIn(join(locales, language, folder))).flatMap(file => Object.entries(JSON.parse(read(file))));
  const catalogue = language => Object.fromEntries(entries(language).filter(([code]) => wanted(code)));
  return JSON.stringify(Object.fromEntries(readdirSync(locales).sort().map(language => [language, catalogue(language)])));
}

// Returns the labels of the tables that a script contains. Minified, words('mail', {...}) is x("mail",{...}).
function labelsOf(script) {
  const tables = [...script.matchAll(/\("([a-z][\w.]*)",\{/g)].map(([, table]) => `${table}.`);
  return translations(['webmail', 'adminui'], code => tables.some(table => code.startsWith(table)));
}

function licenses() {
  const shipped = Object.entries(JSON.parse(read('package-lock.json')).packages).filter(([path, p]) => path && !p.dev);
  return shipped.map(([path, p]) => `==== ${path.replace('node_modules/', '')} ${p.version} ====\n\n${read(path, 'LICENSE')}`).join('\n');
}

const { worker, page, more, css, calendar, calendarCSS, admin, adminCSS } = bundle();
const scripts = {
  page: `globalThis.LABELS=[${labelsOf(page)}];\n${page}`,
  more: `LABELS.push(${labelsOf(more)});\n${more}`,
  calendar: `LABELS.push(${labelsOf(calendar)});const CALENDAR_CSS=${JSON.stringify(calendarCSS)};\n${calendar}`,
  admin: `const LABELS=[${labelsOf(admin)}],MESSAGES=${translations(['.'])};\n${admin}`,
};
const version = createHash('sha256').update(scripts.page + scripts.more + scripts.calendar + css + scripts.admin + adminCSS).digest('hex').slice(0, 16);
const notice = '// Built from protocol/web/ui/src. The licences of the libraries are in licenses.txt.\n';
const files = {
  'index.html': read('src/index.html'),
  // The styles travel in the script, so that they cannot come from a node of another version.
  'page.js': `${notice}const BUILD=${JSON.stringify({ version, css })};\n${scripts.page}`,
  'more.js': notice + scripts.more,
  'calendar.js': notice + scripts.calendar,
  'worker.js': notice + worker,
  // Only webmail is an installable app.
  'admin.html': read('src/index.html').replace('/page.js', '/admin.js').replace(/^<link rel="(manifest|apple-touch-icon)".*\n/gm, ''),
  'admin.js': `${notice}const BUILD=${JSON.stringify({ version, css: adminCSS })};\n${scripts.admin}`,
  'licenses.txt': licenses(),
  version,
};
mkdirSync(process.argv[2], { recursive: true });
for (const [name, text] of Object.entries(files)) writeFileSync(join(process.argv[2], name), text);
