import './labels.css';
import type { MarkProps } from '../core/parts';
import { labelsOf } from './store';

const maxInRow = 2;

/** The labels of a conversation. */
export function LabelChips({ emails, short }: MarkProps) {
  const all = labelsOf(emails);
  const hidden = short ? all.slice(maxInRow) : [];
  return (
    <>
      {all.slice(0, all.length - hidden.length).map(({ keyword, name, color }) => (
        <span key={keyword} class="badge clip label-chip" data-color={color} title={name}>
          {name}
        </span>
      ))}
      {hidden.length > 0 && (
        <span class="badge" title={hidden.map(label => label.name).join(', ')}>
          +{hidden.length}
        </span>
      )}
    </>
  );
}

export const labelIcon = { path: 'M5 6h11l5 6-5 6H5a2 2 0 0 1-2-2V8a2 2 0 0 1 2-2' };
