package main

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
)

// zoneAnswerTimeout is short, because a script that drives a terminal may not know this question.
const zoneAnswerTimeout = 30 * time.Second

// zoneSetup chooses the site's time zone at the end of init. The question comes last, so that
// answers which a script sends in a fixed order still reach the questions that they are meant for.
type zoneSetup struct {
	set func(zone string) error
	out io.Writer
	ask askFunc // nil: do not ask
}

// setTimeZone leaves the zone of an existing site alone, unless the flag is given.
func (r *installRun) setTimeZone(cmd *cobra.Command, flag string) {
	if flag == "" && !r.founded {
		return
	}
	z := zoneSetup{out: cmd.ErrOrStderr(), set: func(zone string) error {
		_, err := call[admin.Setting](cmd, "set", admin.SettingRequest{Name: config.SiteTimeZone.Name, Value: zone})
		return err
	}}
	if flag == "" && r.asked && !r.unanswered.Load() {
		z.ask = withinTime(zoneAnswerTimeout, r.Ask)
	}
	z.run(cmp.Or(flag, machineZone(os.Getenv("TZ"), "/etc", time.Now())))
}

// run sets the proposal before it asks, so that the site has a zone even if init is interrupted.
// The node is running by now, so a failure is only a warning.
func (z zoneSetup) run(proposal string) {
	err, zone := z.set(proposal), proposal
	if err == nil && z.ask != nil {
		if zone = z.choose(proposal); zone != proposal {
			err = z.set(zone)
		}
	}
	if err != nil {
		fmt.Fprintf(z.out, "The time zone was not set: %v\nTo set it, run: quorumail set site.time_zone %s\n", err, zone)
		return
	}
	fmt.Fprintf(z.out, "The site's time zone is %s. To change it, run: quorumail set site.time_zone ZONE\n", zone)
}

func (z zoneSetup) choose(proposal string) string {
	fmt.Fprintln(z.out)
	for {
		answer, err := z.ask("Time zone of the site's users, such as Asia/Ho_Chi_Minh", proposal)
		if err != nil {
			fmt.Fprintln(z.out)
			return proposal
		}
		if err = config.CheckTimeZone(answer); err == nil {
			return answer
		}
		fmt.Fprintln(z.out, err)
	}
}

// machineZone returns the name of this machine's time zone or, if it has none that all nodes would
// understand, its current offset. tz is the variable TZ, which overrides the files in etc.
func machineZone(tz, etc string, now time.Time) string {
	names := []string{strings.TrimPrefix(tz, ":")}
	if tz == "" || names[0] == etc+"/localtime" {
		link, _ := os.Readlink(etc + "/localtime")
		file, _ := os.ReadFile(etc + "/timezone")
		names = []string{link, strings.TrimSpace(string(file))}
	}
	for _, name := range names {
		if _, rest, isPath := strings.Cut(name, "zoneinfo/"); isPath {
			name = strings.TrimPrefix(rest, "posix/")
		}
		if strings.Contains(name, "/") && name != "Etc/UTC" && config.CheckTimeZone(name) == nil {
			return name
		}
	}
	if _, offset := now.Zone(); offset != 0 {
		return now.Format("-07:00")
	}
	return "UTC"
}
