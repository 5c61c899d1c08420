package config

// SitePostmaster names who is responsible for the mail of the whole site.
var SitePostmaster = newSetting("site.postmaster", "mail addresses", nil, "",
	"Who gets the site's notifications, and mail to postmaster@ of a domain that has no such address. "+
		"Empty: the site administrators; on a site with one domain, its postmaster@ address comes first.",
	parseAccounts, checkReaders, commas)
