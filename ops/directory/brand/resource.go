package brand

import (
	"encoding/base64"
	"errors"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/resource"
	"github.com/quorumail/quorumail/ops/admin"
)

// Resource describes the brands. The admin UI shows a brand on its domain's screen.
var Resource = resource.Of[admin.BrandRequest, listed](resource.Resource{
	Name: "domain.brand", Section: "brands", CustomScreen: true,
	Noun: i18n.New("brand.noun", "brand"), Title: i18n.New("brand.title", "Brands"),
	Show: resource.Verb{Method: "domain.brand.show", Summary: "Show a domain's display name and logo"},
	Set:  resource.Verb{Summary: "Change a domain's display name or logo", Label: i18n.New("brand.set", "Change name and logo")},
	Fields: []resource.Field{
		{Name: "domain", Label: i18n.New("resource.domain", "Domain"), Format: resource.AnyDomain},
		{Name: "name", Label: i18n.New("resource.name", "Name"), Normalize: cleanName, Usage: `display name; "" for none`},
		{Name: "logo", Label: i18n.New("brand.logo", "Logo"), Normalize: normalizeLogo, Max: admin.MaxLogoBytes, Clear: "remove_logo",
			Usage: `PNG, JPEG or GIF file of at most 512 KiB; "" for none`},
	},
	Check: resource.Typed(func(b admin.Brand) error {
		if isEmpty(b) {
			return errors.New("give a name or a logo")
		}
		return nil
	}),
})

func normalizeLogo(text string) (string, error) {
	logo, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return "", errors.New("give the content of the image file in Base64")
	}
	logo, err = convertLogo(logo)
	return base64.StdEncoding.EncodeToString(logo), err
}
