// Builds the PDF viewer into the folder that is named. Run it by ".ci/page pdf".
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const library = 'node_modules/pdfjs-dist';
const read = (...path) => readFileSync(join(...path), 'utf8');

const esbuild = (...what) => execFileSync('go', ['tool', 'esbuild', ...what, '--bundle', '--format=iife', '--minify', '--legal-comments=none',
  '--target=chrome114,firefox125,safari17', '--define:import.meta.url="about:blank"', '--log-level=warning'], { encoding: 'utf8', maxBuffer: 1 << 24 });

// A frame without an origin can start a worker only from a blob, so the worker's source is a string in the viewer.
function bundle() {
  const dir = mkdtempSync(join(tmpdir(), 'pdf-'));
  try {
    const worker = join(dir, 'worker.txt');
    writeFileSync(worker, esbuild(`${library}/legacy/build/pdf.worker.min.mjs`));
    return esbuild('viewer.js', `--alias:worker-source=${worker}`, '--loader:.wasm=binary');
  } finally {
    rmSync(dir, { recursive: true });
  }
}

const { version } = JSON.parse(read(library, 'package.json'));
const licenses = ['LICENSE', 'wasm/LICENSE_JBIG2', 'wasm/LICENSE_PDFJS_JBIG2', 'wasm/LICENSE_OPENJPEG', 'wasm/LICENSE_PDFJS_OPENJPEG']
  .map(name => `==== pdfjs-dist ${version}: ${name} ====\n\n${read(library, name)}`).join('\n');

mkdirSync(process.argv[2], { recursive: true });
writeFileSync(join(process.argv[2], 'pdf.html'),
  `${read('viewer.html')}<!-- Built from protocol/web/ui/pdf. The licences of the libraries are in pdf-licenses.txt. -->\n<script>${bundle()}</script>\n`);
writeFileSync(join(process.argv[2], 'pdf-licenses.txt'), licenses);
