// Dark colours for a mail that was designed on white. Hues stay and pictures are untouched, which a filter that inverts could not do.

type Colour = [red: number, green: number, blue: number, alpha: number];

const surface: Colour = [26, 32, 31, 1];
const white: Colour = [255, 255, 255, 1];

// A canvas understands every notation of colours that the browser does.
function colourReader(): (css: string) => Colour {
  let canvas: OffscreenCanvasRenderingContext2D;
  return css => {
    if (css.startsWith('rgb')) return [...css.match(/[\d.]+/g)!.map(Number), 1].slice(0, 4) as Colour;
    canvas ??= new OffscreenCanvas(1, 1).getContext('2d', { willReadFrequently: true })!;
    canvas.clearRect(0, 0, 1, 1);
    canvas.fillStyle = css;
    canvas.fillRect(0, 0, 1, 1);
    const [r, g, b, a] = canvas.getImageData(0, 0, 1, 1).data;
    return [r, g, b, a / 255];
  };
}

const luminance = ([r, g, b]: Colour) => 0.2126 * (r / 255) ** 2.2 + 0.7152 * (g / 255) ** 2.2 + 0.0722 * (b / 255) ** 2.2;
const mix = (from: Colour, to: Colour, share: number) => from.map((value, i) => (i < 3 ? Math.round(value + (to[i] - value) * share) : value)) as Colour;

/** The same hue, as far from white as it was from black. */
function mirrored([r, g, b, a]: Colour): Colour {
  const shift = 255 - Math.max(r, g, b) - Math.min(r, g, b);
  return [r + shift, g + shift, b + shift, a];
}

function darkGround(colour: Colour): Colour {
  if (luminance(colour) > 0.5) colour = mirrored(colour).map((value, i) => (i < 3 ? surface[i] + value * 0.6 : value)) as Colour;
  while (luminance(colour) > 0.14) colour = mix(colour, surface, 0.1);
  return colour;
}

/** A little more than the contrast of 4.5 that WCAG 1.4.3 asks for. */
function lightText(colour: Colour, ground: Colour): Colour {
  if (luminance(colour) < 0.18) colour = mix(mirrored(colour), surface, 0.08);
  for (let i = 0; i < 20 && luminance(colour) + 0.05 < 5 * (luminance(ground) + 0.05); i++) colour = mix(colour, white, 0.15);
  return colour;
}

/** Gives each element its dark colours as variables. They hold while the root has data-dark: see document.ts. */
export function darken(root: HTMLElement) {
  root.removeAttribute('data-dark');
  const read = colourReader();
  const behind = new Map<Element | null, { before: Colour; after: Colour; picture: boolean }>([[null, { before: white, after: surface, picture: false }]]);
  // All is read before anything is written, or the browser would compute the styles anew for each element.
  const plans = [root, ...root.querySelectorAll<HTMLElement>('*')].map(element => {
    const style = getComputedStyle(element);
    const parent = behind.get(element.parentElement)!;
    const own = read(style.backgroundColor);
    const ground = darkGround(own);
    // Text on a picture was chosen for that picture.
    const picture = style.backgroundImage.includes('url(') || (parent.picture && own[3] < 0.5);
    const here = { before: mix(parent.before, own, own[3]), after: mix(parent.after, ground, own[3]), picture };
    behind.set(element, here);
    const line = [style.borderTopColor, style.borderRightColor, style.borderBottomColor, style.borderLeftColor].map(read);
    return {
      element,
      gradient: !picture && style.backgroundImage !== 'none',
      colours: {
        text: [picture ? read(style.color) : lightText(read(style.color), here.after)],
        ground: [picture ? own : ground],
        line: line.map(side => (luminance(side) > 0.5 ? darkGround(side) : mix(side, white, 0.3))),
        // A black logo with transparent surroundings keeps the ground that it was made for.
        backing: [picture ? own : here.before],
      },
    };
  });
  for (const { element, gradient, colours } of plans) {
    element.dataset.colours = gradient ? 'gradient' : '';
    for (const [name, list] of Object.entries(colours)) element.style.setProperty(`--dark-${name}`, list.map(colour => `rgba(${colour})`).join(' '));
  }
  root.setAttribute('data-dark', '');
}
