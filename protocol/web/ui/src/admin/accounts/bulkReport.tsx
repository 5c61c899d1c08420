// The result of a bulk action for each account.
import type { BulkResult } from '../api.gen';
import { ApiError, ask, Badge, Button, Dialog, refresh, Table, terms } from '../kit';
import { t } from './bulkWords';
import type { Selection } from './selection';

const succeeded = (result: BulkResult) => result.status === 200;

function Outcome({ result }: { result: BulkResult }) {
  if (succeeded(result)) return <Badge tone="good">{terms.done}</Badge>;
  const reason = result.status
    ? new ApiError(result.status, result.error, result.message ?? undefined).message
    : result.error;
  return (
    <>
      <Badge tone="bad">{t.failed}</Badge> {reason}
    </>
  );
}

/** Shows the failures first, and leaves those accounts selected for another try. */
export async function report(results: BulkResult[] | undefined, selection: Selection) {
  if (!results) return;
  const done = results.filter(succeeded);
  await ask(close => (
    <Dialog title={t.summary(done.length, results.length)} onClose={close} wide>
      <Table
        rows={[...results.filter(result => !succeeded(result)), ...done]}
        empty={terms.none}
        columns={[
          [terms.address, result => result.address],
          [t.result, result => <Outcome result={result} />],
        ]}
      />
      <div class="row end">
        <Button kind="primary" onClick={() => close()}>
          {terms.done}
        </Button>
      </div>
    </Dialog>
  ));
  selection.set(
    done.map(result => result.address),
    false,
  );
  refresh(); // Last, because after a change to the user's own account it brings up the login form.
}
