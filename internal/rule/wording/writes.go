package wording

import "strings"

// OfTriggers follows a number of failed writes, and names the triggers whose changes are among them. Commas separate the names.
func OfTriggers(names string) string {
	switch {
	case names == "":
		return ""
	case strings.Contains(names, ","):
		return " (triggers " + names + ")"
	}
	return " (trigger " + names + ")"
}
