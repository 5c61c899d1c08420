package main

import (
	"cmp"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/internal/resource"
	"github.com/quorumail/quorumail/ops/admin"
)

// domainBrandCommand combines its own subcommands "set" and "show".
func domainBrandCommand() *cobra.Command {
	brands := resourceNamed("domain.brand")
	c := withJSON(brands.command(brands.Set, runDomainBrand))
	c.Use, c.Short, c.Long = "brand DOMAIN", "Show or set the name and logo that the web UI shows for a domain", ""
	c.Example = `  quorumail domain brand example.org --name "Example Ltd" --logo logo.png
  quorumail domain brand example.org --name "" --logo ""    # remove both`
	return c
}

func runDomainBrand(cmd *cobra.Command, args []string, r resource.Values) error {
	if len(r) > 1 {
		if _, err := call[admin.Empty](cmd, "domain.brand.set", r); err != nil {
			return err
		}
	}
	return queryFields(cmd, "domain.brand.show", admin.BrandRequest{Domain: args[0]}, func(b admin.Brand) [][]string {
		return [][]string{{"name", cmp.Or(plain(b.Name), "none")}, {"logo", yesOrNo(b.Logo != nil)}}
	})
}
