package wording

import (
	"cmp"
	"strings"
)

// Undelivered describes an action whose keyed card was deleted before the change reached the application.
const Undelivered = "undelivered: the card was deleted first"

// ReplacedByImport describes an action whose change an import took back before the change reached the application.
const ReplacedByImport = "undelivered: the application sent the whole card again first"

// refusedWords has the words for the fields of tracker.BoardEvent.Refused.
var refusedWords = map[string]string{
	"column": "the move", "labels": "the labels", "assignees": "the assignees", "due": "the due date", "locked": "the lock",
}

// Refused says which fields of a result an application has refused, such as "refused the move and the labels".
func Refused(fields []string) string {
	words := make([]string, len(fields))
	for i, field := range fields {
		words[i] = cmp.Or(refusedWords[field], field)
	}
	if last := len(words) - 1; last > 1 {
		words = []string{strings.Join(words[:last], ", "), words[last]}
	}
	return "refused " + strings.Join(words, " and ")
}
