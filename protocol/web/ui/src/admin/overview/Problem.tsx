// A finding, as the screen of its own topic shows it.
import type { HealthFinding } from '../api.gen';
import { said } from './report';

export function Problem({ code, subject, severity, problem, remedy }: HealthFinding) {
  // The name of a node keeps its lowercase first letter.
  const sentence = (text: string) =>
    text.replace(/^\p{L}+(?= )/u, word => (word === subject ? word : word[0].toUpperCase() + word.slice(1)));
  const parts = sentence(said(remedy)).split('`');
  return (
    <p class={severity === 'advice' ? 'notice' : 'notice warning'} role="status" data-code={code}>
      <strong>{sentence(said(problem))}.</strong>{' '}
      {parts.map((part, i) => (i % 2 ? <code translate={false}>{part}</code> : part))}
    </p>
  );
}
