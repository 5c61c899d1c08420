import type { HealthFinding, HealthReport } from '../api.gen';
import { Problem } from './Problem';

interface Props {
  report?: HealthReport;
  about: (finding: HealthFinding) => boolean;
}

/** The findings of the Overview that concern one screen. */
export const Problems = ({ report, about }: Props) => (
  <>
    {report?.findings?.filter(about).map(finding => (
      <Problem key={finding.code + finding.subject} {...finding} />
    ))}
  </>
);
