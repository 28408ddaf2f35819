// Package format1 interprets the ids that `triggerd migrate` gives to resources of format 1.
//
// Format 1 identified a resource by a UUID, which is part of row ids, mirror ids, webhook URLs and
// the owners of sealed secrets. None of those may change, so the migrated id keeps the UUID:
// "name~UUID", or "name~UUID~SEQ" for triggers and projections. SEQ is the tenant's last event
// before the migration.
package format1

import (
	"cmp"
	"strconv"
	"strings"
)

const uuidLength = 36

// IsUUID reports whether a text has the form of an id of format 1.
func IsUUID(text string) bool { return len(text) == uuidLength && strings.Count(text, "-") == 4 }

// UUID returns the id that a resource had in format 1, or "" if it was created later.
func UUID(id string) string {
	uuid, _ := split(id)
	return uuid
}

// Key returns what stands for a resource in ids and owners that must not change: its UUID if it
// has one, and otherwise its id.
func Key(id string) string { return cmp.Or(UUID(id), id) }

// RowKey returns what stands for a trigger or projection in the id of its row for an event. For
// events from before the migration that is the UUID, so that matching one again finds its old row.
// Later rows have the whole id, which contains the name.
func RowKey(eventID, id string) string {
	uuid, last := split(id)
	if uuid == "" {
		return id
	}
	_, digits, _ := strings.Cut(eventID, "/")
	seq, _ := strconv.ParseInt(digits, 10, 64)
	lastSeq, _ := strconv.ParseInt(last, 10, 64)
	if seq <= lastSeq {
		return uuid
	}
	return id
}

func split(id string) (uuid, lastSeq string) {
	_, uid, _ := strings.Cut(id, "~")
	uuid, lastSeq, _ = strings.Cut(uid, "~")
	if !IsUUID(uuid) {
		return "", ""
	}
	return uuid, lastSeq
}

// These are keys of a migrated card's upstream facts. Format 1 did not store GitHub's ids of labels
// and assignees, so the first delivery that names one moves its fact to the real key.
const (
	// FactLabel and FactAssignee are followed by a counter.
	FactLabel    = "label/former-"
	FactAssignee = "assignee/former-"
	// FactUnknownState is set if the card's column does not tell whether its issue is closed.
	FactUnknownState = "former-state"
)
