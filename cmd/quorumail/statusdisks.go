package main

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/health"
)

// longestForecastDays is where a forecast from a few weeks of history stops being meaningful.
const longestForecastDays = 5 * 365

// printDiskForecasts prints a line for each disk. While all nodes have one disk and none has a
// forecast, the member table already shows everything, and one line says so.
func printDiskForecasts(cmd *cobra.Command, nodes []health.Node) {
	nodes = slices.DeleteFunc(slices.Clone(nodes), func(n health.Node) bool { return n.Vitals == nil })
	if !slices.ContainsFunc(nodes, func(n health.Node) bool { return n.Vitals.BodyDisk != nil || hasForecast(n.Vitals.Disk) }) {
		say(cmd, "disks: %s", noForecastYet)
		return
	}
	for _, n := range nodes {
		for i, d := range n.Vitals.Disks() {
			kind := "disk"
			if i > 0 {
				kind = "body disk"
			}
			say(cmd, "%s of %s: %s of %s free; %s", kind, n.Name, health.Size(d.FreeBytes), health.Size(d.TotalBytes), forecastText(d))
		}
	}
}

const noForecastYet = "no forecast yet (it needs 3 days of history)"

// hasForecast also accepts the growth that 0.2.0 reports.
func hasForecast(d health.Disk) bool { return d.DailyBytes > 0 || d.Forecast == health.ForecastStable }

func forecastText(d health.Disk) string {
	days, growing := d.DaysLeft()
	when := "about " + plural(days, "day", "days")
	switch {
	case d.Full:
		return "full"
	case !hasForecast(d):
		return noForecastYet
	case !growing:
		return "not growing"
	case days == 0:
		when = "less than a day"
	case days > longestForecastDays:
		when = "more than 5 years"
	}
	return fmt.Sprintf("full in %s, at %s per day", when, health.Size(d.DailyBytes))
}
