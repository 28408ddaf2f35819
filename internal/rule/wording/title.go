package wording

// Trigger returns what a sentence in plain text calls a trigger: its title in quotation marks, or else its name.
func Trigger(name, title string) string {
	if title == "" {
		return name
	}
	return "“" + title + "”"
}

// RevertedByApply follows the confirmation of a change to a trigger that a file manages.
const RevertedByApply = "A file manages this trigger: the next apply reverts the change, unless you also make it in the file."
