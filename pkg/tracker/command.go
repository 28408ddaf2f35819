package tracker

import (
	"strings"
	"unicode"
)

// KindCommand events report a trusted person's command to triggerd, such as "/triggerd stop". The Notice has
// its word as Name, and the comment's URL. They have no Comment, and triggers can't name the kind, so a command
// answers no question and fires nothing.
const KindCommand Kind = "card.command"

// ownCommand is the command that addresses triggerd itself.
const ownCommand = "triggerd"

// commandWordMaxBytes limits the word in the event of a command.
const commandWordMaxBytes = 32

// OwnCommand reports whether a person's comment starts with /triggerd, and returns the next word in lower case.
func OwnCommand(comment string) (word string, ok bool) {
	command := TypedCommand(comment)
	if command.Name != ownCommand {
		return "", false
	}
	words := strings.FieldsFunc(command.Text, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	if len(words) == 0 {
		return "", true
	}
	return Clip(Fold(words[0]), commandWordMaxBytes), true
}
