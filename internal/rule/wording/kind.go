package wording

// Kind returns what people call a kind of resource that the API names.
func Kind(kind string) string {
	switch kind {
	case "subscription":
		return "trigger"
	case "hook":
		return "connection"
	}
	return kind
}
