package display

// tenantNameMax limits a tenant's name, in characters.
const tenantNameMax = 200

// TenantName returns a tenant's name as it is stored. An application passes on its customer's name, so a long one is
// cut instead of rejected.
func TenantName(name string) string {
	characters := []rune(name)
	if len(characters) <= tenantNameMax {
		return name
	}
	return string(characters[:tenantNameMax-1]) + "…"
}
