// Uses tsdav as its manual describes. See davClient in davclients_test.go.
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { DAVClient } from "tsdav";

const env = process.env;
const ok = response => assert(response.ok, `${response.url}: status ${response.status}`);
const isOwn = object => object.url.includes("/own.");
const changed = object => ({ ...object, data: object.data.replace("own-1", "own-2") });

async function login(defaultAccountType) {
  const credentials = { username: env.DAV_USER, password: env.DAV_PASSWORD };
  const client = new DAVClient({ serverUrl: env.DAV_URL, credentials, authMethod: "Basic", defaultAccountType });
  await client.login();
  return client;
}

const caldav = await login("caldav");
const carddav = await login("carddav");

// sync applies the changes since the collection's token to its objects.
const sync = (client, collection, multiGet) =>
  client.smartCollectionSync({ collection: { ...collection, objectMultiGet: multiGet.bind(client) }, method: "webdav" });

let calendar, book;
if (process.argv[2] === "before") {
  [calendar] = await caldav.fetchCalendars();
  [book] = await carddav.fetchAddressBooks();
  assert(calendar.syncToken && book.syncToken, "no sync tokens");
  calendar.objects = await caldav.fetchCalendarObjects({ calendar });
  book.objects = await carddav.fetchVCards({ addressBook: book });
  ok(await caldav.createCalendarObject({ calendar, filename: "own.ics", iCalString: env.DAV_EVENT }));
  ok(await carddav.createVCard({ addressBook: book, filename: "own.vcf", vCardString: env.DAV_CONTACT }));
} else {
  ({ calendar, book } = JSON.parse(readFileSync("state.json", "utf8")));
  const calendarObject = changed(calendar.objects.find(isOwn));
  const vCard = changed(book.objects.find(isOwn));
  ok(await caldav.updateCalendarObject({ calendarObject }));
  ok(await carddav.updateVCard({ vCard }));
  assert.equal((await caldav.updateCalendarObject({ calendarObject })).status, 412, "an old ETag was accepted");
  assert.equal((await carddav.updateVCard({ vCard })).status, 412, "an old ETag was accepted");
  const timeRange = { start: "2040-01-01T00:00:00Z", end: "2040-02-01T00:00:00Z" };
  assert.equal((await caldav.fetchCalendarObjects({ calendar, timeRange, expand: true })).length, 2);
}
calendar = await sync(caldav, calendar, caldav.calendarMultiGet);
book = await sync(carddav, book, carddav.addressBookMultiGet);
writeFileSync("state.json", JSON.stringify({ calendar, book }));
console.log([...calendar.objects, ...book.objects].map(object => object.data).join("\n"));
