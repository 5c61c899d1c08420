package admin

// DomainQuota limits the accounts of a domain. 0 means no limit.
type DomainQuota struct {
	MaxAccounts       int64 `json:"max_accounts,omitempty"`
	StorageBytes      int64 `json:"storage_bytes,omitempty"`       // the sum of the accounts' quotas
	DefaultQuotaBytes int64 `json:"default_quota_bytes,omitempty"` // of an account without its own; 0: the cluster's default
	MaxQuotaBytes     int64 `json:"max_quota_bytes,omitempty"`     // of one account
}

// DomainQuotaRequest changes a DomainQuota (method "domain.quota.set"). Nil leaves a field as it is.
type DomainQuotaRequest struct {
	Name              string `json:"name"`
	MaxAccounts       *int64 `json:"max_accounts,omitempty"`
	StorageBytes      *int64 `json:"storage_bytes,omitempty"`
	DefaultQuotaBytes *int64 `json:"default_quota_bytes,omitempty"`
	MaxQuotaBytes     *int64 `json:"max_quota_bytes,omitempty"`
}

// Brand is the name and the logo that the web UI shows for a domain. Both are optional.
type Brand struct {
	Name string `json:"name,omitempty"`
	Logo []byte `json:"logo,omitempty"` // PNG
}

// BrandRequest names a domain and, for "domain.brand.set", the changes to its Brand.
type BrandRequest struct {
	Domain     string  `json:"domain"`
	Name       *string `json:"name,omitempty"` // "" removes it; nil leaves it
	Logo       []byte  `json:"logo,omitempty"` // PNG, JPEG or GIF, at most MaxLogoBytes
	RemoveLogo bool    `json:"remove_logo,omitempty"`
}

// MaxLogoBytes bounds BrandRequest.Logo.
const MaxLogoBytes = 512 << 10
