// Runs inside Thunderbird, as the body of a function. See davClient in davclients_test.go.
const [phase] = arguments;
const load = name => ChromeUtils.importESModule(`resource:///modules/${name}.sys.mjs`);
const { cal } = load("calendar/calUtils");
const { CalEvent } = load("CalEvent");
const { CardDAVUtils } = load("CardDAVUtils");
const { CardDAVDirectory } = load("CardDAVDirectory");
const { VCardUtils } = load("VCardUtils");
const { MailServices } = load("MailServices");
const [url, user, password] = ["DAV_URL", "DAV_USER", "DAV_PASSWORD"].map(name => Services.env.get(name));

// Thunderbird sends changes and synchronizes in the background.
async function until(what, condition) {
  for (const end = Date.now() + 60000; !(await condition()); ) {
    if (Date.now() > end) {
      throw new Error(`timed out waiting until ${what}`);
    }
    await new Promise(resolve => setTimeout(resolve, 20));
  }
}

// setUp does what the dialogs "New Calendar" and "New CardDAV Address Book" do.
async function setUp() {
  // Discovery would ask the system's name server for the MX and SRV records of localhost.
  const { DNS } = load("DNS");
  DNS.mx = DNS.srv = DNS.txt = async () => [];
  const ca = await IOUtils.readUTF8(Services.env.get("REQUESTS_CA_BUNDLE"));
  Cc["@mozilla.org/security/x509certdb;1"].getService(Ci.nsIX509CertDB).addCertFromBase64(ca.replace(/-----.*-----|\s/g, ""), "C,,");

  Services.prefs.setBoolPref("signon.rememberSignons", true); // the default, which Marionette has turned off
  const found = await cal.provider.detection.detect(user, password, url, true, [], {});
  const [calendar] = [...found].find(([provider]) => provider.type == "caldav")[1];
  // Discovery saves the password in the background. Without it, the calendar would open a dialog.
  await until("the password is saved", async () => (await Services.logins.searchLoginsAsync({ origin: url })).length > 0);
  calendar.setProperty("cache.enabled", true);
  cal.manager.registerCalendar(calendar);

  const books = await CardDAVUtils.detectAddressBooks(user, password, url, false, true);
  for (const book of books) {
    const directory = book.create();
    await until(`${book.name} is synchronized`, () => directory._syncToken && !directory._syncInProgress);
  }
}

// The server adds the room's answer to the meeting, so Thunderbird must read it back.
async function bookRoom(calendar) {
  const room = `mailto:${Services.env.get("DAV_ROOM")}`;
  const lines = `UID:meeting\r\nORGANIZER:mailto:${user}\r\nATTENDEE;CUTYPE=ROOM;RSVP=TRUE:${room}`;
  await calendar.addItem(new CalEvent(Services.env.get("DAV_EVENT").replace("UID:own", lines)));
  await until("the room has accepted", async () => (await calendar.getItem("meeting"))?.getAttendeeById(room).participationStatus == "ACCEPTED");
}

async function useCalendar() {
  const calendar = cal.manager.getCalendars().find(c => c.type == "caldav");
  const events = () => calendar.getItemsAsArray(Ci.calICalendar.ITEM_FILTER_ALL_ITEMS, 0, null, null);
  const has = async title => (await events()).some(e => e.title.includes(title));
  if (phase == "before") {
    await until("the calendar is synchronized", () => has("seeded-1"));
    await calendar.addItem(new CalEvent(Services.env.get("DAV_EVENT")));
    await bookRoom(calendar);
  } else {
    await calendar.refresh();
    await until("the changes have arrived", async () => (await has("seeded-2")) && !(await has("doomed")));
    const old = await calendar.getItem("own");
    const changed = old.clone();
    changed.title = old.title.replace("own-1", "own-2");
    await calendar.modifyItem(changed, old);
    await calendar.deleteItem(await calendar.getItem("meeting"));
  }
  if (calendar.readOnly || calendar.getProperty("disabled") || !calendar.wrappedJSObject.mUncachedCalendar.wrappedJSObject.hasAutoScheduling) {
    throw new Error("the calendar is read-only, disabled or without scheduling");
  }
  return (await events()).map(e => e.title);
}

async function useAddressBook() {
  const books = MailServices.ab.directories.filter(d => d.dirType == Ci.nsIAbManager.CARDDAV_DIRECTORY_TYPE);
  if (!books.find(d => d.readOnly)?.childCards.some(c => c.primaryEmail == Services.env.get("DAV_COLLEAGUE"))) {
    throw new Error("no read-only address book lists the colleague");
  }
  const book = CardDAVDirectory.forFile(books.find(d => !d.readOnly).fileName);
  const own = () => book.childCards.find(c => c.UID == "own");
  const etag = () => own()?.getProperty("_etag", "") ?? "";
  await book.syncWithServer();
  const before = etag();
  if (phase == "before") {
    book.addCard(VCardUtils.vCardToAbCard(Services.env.get("DAV_CONTACT")));
  } else {
    const card = own();
    card.displayName = card.displayName.replace("own-1", "own-2");
    book.modifyCard(card);
  }
  await until("the server has the contact", () => etag() && etag() != before);
  return book.childCards.map(c => c.displayName);
}

return (async () => {
  if (phase == "before") {
    await setUp();
  }
  return [...(await useCalendar()), ...(await useAddressBook())].join("\n");
})();
