// Enters the text that the user typed before the composer was open.

const textFields = '.recipients input, [name=subject], textarea, .editor-text';

/** Focuses `first` and types into it. Tabs lead to the next text field, however many buttons lie between. */
export function enterTypedAhead(composer: HTMLElement, first: HTMLElement, typed: string) {
  const fields = [...composer.querySelectorAll<HTMLElement>(textFields)];
  typed.split(/\t+/).forEach((text, i) => {
    const field = fields[Math.min(fields.indexOf(first) + i, fields.length - 1)];
    field.focus();
    if (text && field instanceof HTMLInputElement) field.setSelectionRange(field.value.length, field.value.length);
    // Enter completes an address, and does nothing in the subject.
    const lineEnd = field.matches('.recipients input') ? ', ' : field.matches('input') ? '' : '\n';
    // Unlike setting the value, this tells the field's listeners, and can be undone.
    if (text) document.execCommand('insertText', false, text.replaceAll('\n', lineEnd));
  });
}
