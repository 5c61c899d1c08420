package main

import (
	"cmp"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

func domainBrandCommand() *cobra.Command {
	c := withJSON(&cobra.Command{Use: "brand DOMAIN", Short: "Show or set the name and logo that the web UI shows for a domain", Args: cobra.ExactArgs(1), RunE: runDomainBrand,
		Example: `  quorumail domain brand example.org --name "Example Ltd" --logo logo.png
  quorumail domain brand example.org --name "" --logo ""    # remove both`})
	c.Flags().String("name", "", "display name; \"\" for none")
	c.Flags().String("logo", "", "PNG, JPEG or GIF file of at most 512 KiB; \"\" for none")
	return c
}

func runDomainBrand(cmd *cobra.Command, args []string) (err error) {
	r := admin.BrandRequest{Domain: args[0], Name: ifChanged(cmd, "name", cmd.Flags().GetString)}
	file := ifChanged(cmd, "logo", cmd.Flags().GetString)
	if r.RemoveLogo = file != nil && *file == ""; file != nil && !r.RemoveLogo {
		if r.Logo, err = readInput(cmd, *file, admin.MaxLogoBytes); err != nil {
			return err
		}
		if len(r.Logo) == 0 {
			return fmt.Errorf("%s is empty", *file)
		}
	}
	if r.Name != nil || file != nil {
		if _, err := call[admin.Empty](cmd, "domain.brand.set", r); err != nil {
			return err
		}
	}
	return queryFields(cmd, "domain.brand.show", admin.BrandRequest{Domain: args[0]}, func(b admin.Brand) [][]string {
		return [][]string{{"name", cmp.Or(plain(b.Name), "none")}, {"logo", yesOrNo(b.Logo != nil)}}
	})
}
