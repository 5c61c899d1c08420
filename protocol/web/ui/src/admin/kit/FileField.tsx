import { useId } from 'preact/hooks';

interface Props {
  label: string;
  hint?: string;
  name: string;
  multiple?: boolean;
  required?: boolean;
  onValue: (files: File[]) => void;
}

export function FileField({ label, hint, name, multiple, required, onValue }: Props) {
  const id = useId();
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <input
        id={id}
        class="input"
        type="file"
        {...{ name, multiple, required }}
        aria-describedby={hint && `${id}-note`}
        onChange={event => onValue([...(event.currentTarget.files ?? [])])}
      />
      {hint && (
        <small id={`${id}-note`} class="muted">
          {hint}
        </small>
      )}
    </div>
  );
}
