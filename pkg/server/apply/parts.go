package apply

import (
	"slices"
)

// Only returns the file without the sections of other tenants. It returns f if that does not list the tenant.
func (f *File) Only(tenantID string) *File {
	at := slices.Index(f.Tenants(), tenantID)
	if at < 0 {
		return f
	}
	only := *f
	only.tenants = f.tenants[at : at+1]
	only.firstSection = f.firstSection + at
	return &only
}

// Triggers returns the triggers that the file lists for a tenant.
func (f *File) Triggers(tenantID string) (listed []Subscription) {
	for _, t := range f.sections() {
		if f.IsTopLevel() || t.ID == tenantID {
			listed = slices.Concat(listed, t.Triggers, t.Subscriptions)
		}
	}
	return listed
}
