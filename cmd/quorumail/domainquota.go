package main

import (
	"errors"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/internal/input"
	"github.com/quorumail/quorumail/ops/admin"
)

func domainQuotaCommand() *cobra.Command {
	c := withJSON(&cobra.Command{Use: "quota DOMAIN", Short: "Show or limit a domain's number of accounts and its storage", Args: cobra.ExactArgs(1), RunE: runDomainQuota,
		Long: `Show a domain's limits and how much of them is used. With options, change them.

The storage limits the sum of the accounts' quotas. "none" removes a limit.`,
		Example: `  quorumail domain quota example.org
  quorumail domain quota example.org --max-accounts 50 --storage 200GiB --default-quota 2GiB --max-quota 20GiB`})
	c.Flags().String("max-accounts", "", "maximum number of accounts")
	c.Flags().String("storage", "", "total storage of all accounts, such as 200GiB")
	c.Flags().String("default-quota", "", "quota of the accounts that have none of their own")
	c.Flags().String("max-quota", "", "largest quota of one account")
	return c
}

func runDomainQuota(cmd *cobra.Command, args []string) error {
	r := admin.DomainQuotaRequest{Name: args[0]}
	err := errors.Join(
		readLimitFlag(cmd, "max-accounts", &r.MaxAccounts, func(s string) (int64, error) { return strconv.ParseInt(s, 10, 64) }),
		readLimitFlag(cmd, "storage", &r.StorageBytes, input.Size),
		readLimitFlag(cmd, "default-quota", &r.DefaultQuotaBytes, input.Size),
		readLimitFlag(cmd, "max-quota", &r.MaxQuotaBytes, input.Size))
	if err != nil {
		return usageError{err}
	}
	if r != (admin.DomainQuotaRequest{Name: args[0]}) {
		if _, err := call[admin.Empty](cmd, "domain.quota.set", r); err != nil {
			return err
		}
	}
	return queryFields(cmd, "domain.show", admin.DomainRequest{Name: args[0]}, domainQuotaFacts)
}

// readLimitFlag sets *limit if the flag is given, to 0 for "none".
func readLimitFlag(cmd *cobra.Command, name string, limit **int64, parse func(string) (int64, error)) error {
	text := ifChanged(cmd, name, cmd.Flags().GetString)
	if text == nil {
		return nil
	}
	if *text == "none" {
		*limit = new(int64)
		return nil
	}
	n, err := parse(*text)
	if err != nil || n <= 0 {
		return fmt.Errorf("--%s %s: give a positive whole number, for a size with its unit (5GiB), or \"none\"", name, *text)
	}
	*limit = &n
	return nil
}

func domainQuotaFacts(d admin.Domain) [][]string {
	q := d.Quota
	storage, defaultQuota := "no limit", "not set"
	if q.StorageBytes > 0 {
		storage = usageOf(d.AllocatedBytes, q.StorageBytes, humanSize) + " allocated, " + humanSize(d.UsedBytes) + " used"
	}
	if q.DefaultQuotaBytes > 0 {
		defaultQuota = humanSize(q.DefaultQuotaBytes)
	}
	return [][]string{{"accounts", usageOf(int64(d.Accounts), q.MaxAccounts, decimal)}, {"storage", storage},
		{"default quota", defaultQuota}, {"maximum quota", limitOf(q.MaxQuotaBytes, humanSize)}}
}
