package tracker

// This file has names of version 0.1.0 (docs/reference/deprecated.md).

// Limits of lists that cards no longer have.
//
// Deprecated: They have no effect.
const (
	DeliveriesMax  = 64
	LabelStampsMax = 512
)

// ValidTenantID reports whether a text can be the id of a tenant.
//
// Deprecated: Use ValidID.
func ValidTenantID(id string) bool { return ValidID(id) }
