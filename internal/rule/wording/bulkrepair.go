package wording

// BulkCorrected warns that a bulk retry repeats n bodies that have been corrected.
func BulkCorrected(n int) string {
	return "The template or args changed after the rejection of " + Plural(n, "launch") + ". A retry sends the rejected body again."
}

// BulkHeld says that a bulk decision has held n launches.
func BulkHeld(n int) string {
	return Plural(n, "launch") + " held instead of queued, because a trigger or bot was disabled, deleted or changed."
}
