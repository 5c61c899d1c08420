package config

// SitePostmaster names who is responsible for the mail of the whole site.
var SitePostmaster = newSetting("site.postmaster", "mail addresses", nil, noRange,
	"Addresses that receive system notifications, and mail to postmaster@ for domains without that address. "+
		"Empty means the site administrators, except that a site with a single domain prefers that domain's postmaster@ address.",
	parseAccounts, checkReaders, commas)
