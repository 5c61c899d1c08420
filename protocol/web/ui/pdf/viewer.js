// Shows one PDF file with pdf.js. This script runs in a sandboxed frame that has no origin and no
// network access (see ../pdf.go). It draws pages and their text; links, forms and scripts are inert.
//
// The page sends {bytes}, {password} and {zoom}. The frame answers {state} and passes on {key}.
import { GlobalWorkerOptions, getDocument, TextLayer } from 'pdfjs-dist/legacy/build/pdf.min.mjs';
import jbig2 from 'pdfjs-dist/wasm/jbig2.wasm';
import openjpeg from 'pdfjs-dist/wasm/openjpeg.wasm';
import workerSource from 'worker-source';

const maxPages = 1000;
const maxCanvasPixels = 8_000_000;

const tell = message => parent.postMessage(message, '*');

/** Supplies the decoders for scanned pages, because the frame cannot fetch anything. */
class EmbeddedData {
  async fetch({ filename }) {
    const data = { 'jbig2.wasm': jbig2, 'openjpeg.wasm': openjpeg }[filename];
    if (!data) throw new Error(`${filename} is not included`);
    return data.slice();
  }
}

let submitPassword;
let redraw;

async function open(data) {
  GlobalWorkerOptions.workerPort = new Worker(URL.createObjectURL(new Blob([workerSource], { type: 'text/javascript' })));
  const loading = getDocument({ data, BinaryDataFactory: EmbeddedData, useWorkerFetch: false, verbosity: 0 });
  loading.onPassword = submit => {
    tell({ state: submitPassword ? 'wrongPassword' : 'password' });
    submitPassword = submit;
  };
  const file = await loading.promise;
  const first = (await file.getPage(1)).getViewport({ scale: 1 });
  const sheets = Array.from({ length: Math.min(file.numPages, maxPages) }, (_, i) => {
    const sheet = document.createElement('section');
    sheet.dataset.page = i + 1;
    sheet.style.aspectRatio = first.width / first.height;
    return sheet;
  });
  document.querySelector('main').append(...sheets);
  watch(file, sheets);
}

/** Draws the pages near the visible area, and frees the memory of the others. */
function watch(file, sheets) {
  const drawings = new Map();
  const update = ({ target: sheet, isIntersecting }) => {
    drawings.get(sheet)?.abort();
    if (!isIntersecting) return sheet.replaceChildren();
    const drawing = new AbortController();
    drawings.set(sheet, drawing);
    draw(file, sheet, drawing.signal).then(
      () => tell({ state: file.numPages > maxPages ? 'shortened' : 'shown' }),
      () => drawing.signal.aborted || tell({ state: 'failed' }),
    );
  };
  const observer = new IntersectionObserver(entries => entries.forEach(update), { root: document, rootMargin: '100% 0px' });
  redraw = () => {
    observer.disconnect();
    for (const sheet of sheets) observer.observe(sheet);
  };
  redraw();
}

async function draw(file, sheet, abort) {
  const page = await file.getPage(Number(sheet.dataset.page));
  abort.throwIfAborted();
  const { width, height } = page.getViewport({ scale: 1 });
  sheet.style.aspectRatio = width / height;
  const scale = sheet.clientWidth / width;
  // At least two pixels per CSS pixel keep the text sharp when the user zooms with two fingers.
  const viewport = page.getViewport({ scale: Math.min(scale * Math.max(2, devicePixelRatio), Math.sqrt(maxCanvasPixels / width / height)) });
  const canvas = Object.assign(document.createElement('canvas'), { width: viewport.width, height: viewport.height });
  const rendering = page.render({ canvas, viewport });
  abort.addEventListener('abort', () => rendering.cancel());
  await rendering.promise;
  abort.throwIfAborted();
  const container = document.createElement('div');
  sheet.style.setProperty('--total-scale-factor', scale * page.userUnit);
  sheet.replaceChildren(canvas, container);
  await new TextLayer({ container, textContentSource: page.streamTextContent(), viewport: page.getViewport({ scale }) }).render();
  page.cleanup();
}

addEventListener('message', ({ source, data }) => {
  if (source !== parent) return;
  if (data.bytes) open(data.bytes).catch(() => tell({ state: 'failed' }));
  if (data.password) submitPassword(data.password);
  if (data.zoom) {
    const position = scrollY / document.documentElement.scrollHeight;
    document.body.style.setProperty('--zoom', data.zoom);
    scrollTo(0, position * document.documentElement.scrollHeight);
    redraw?.();
  }
});
addEventListener('resize', () => redraw?.());
addEventListener('keydown', ({ key }) => key === 'Escape' && tell({ key }));
