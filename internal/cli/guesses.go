package cli

import (
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/triggerd/triggerd/internal/cli/internal/input"
)

// This file says what to type instead of the commands and flags that people know from other tools.

const (
	rulesHint  = "Rules are called triggers: `triggerd triggers ls` lists them."
	fieldsHint = "--json prints all fields; to select some, pipe the output to jq."
	stateHint  = "A card's state is its column: pass --board and --column. `triggerd boards ls` lists the columns."
)

// guesses has a hint for each command that is followed by a command or a flag that it lacks.
var guesses = map[string]string{
	"rule":  rulesHint,
	"rules": rulesHint,
	"undo":  "To revert a trigger's changes: triggerd triggers undo NAME",
	"api":   "Call the HTTP API with a client such as curl. The server describes it at /manual/reference/api.",

	"cards close":  "To close a card, move it to a terminal column: triggerd cards move CARD --to COLUMN",
	"cards reopen": "To reopen a card, move it to an open column: triggerd cards move CARD --to COLUMN",

	"cards ls --state":             stateHint,
	"cards ls -s":                  stateHint,
	"cards edit --add-label":       "To add a label: triggerd cards label CARD --add LABEL",
	"cards edit --remove-label":    "To remove a label: triggerd cards label CARD --remove LABEL",
	"cards edit --add-assignee":    "To assign a person: triggerd cards assign CARD --add LOGIN",
	"cards edit --remove-assignee": "To unassign a person: triggerd cards assign CARD --remove LOGIN",
}

// guessHint returns the hint for arguments that could not be parsed; "" if there is none. command is nil for the program itself.
func guessHint(command *kong.Node, args []string) string {
	if len(args) == 0 {
		return ""
	}
	if command == nil {
		return guesses[args[0]]
	}
	names := commandNames(command)
	hasArgument := len(args) > 1 && !strings.HasPrefix(args[1], "-")
	if hasArgument && slices.Contains([]string{"pause", "resume"}, names) {
		return "For a trigger, run `triggerd triggers " + names + " NAME`. For a bot, pass --bot NAME."
	}
	for _, arg := range args {
		word, _, _ := strings.Cut(arg, "=")
		switch hint := guesses[names+" "+word]; {
		case hint != "":
			return hint
		case word == "--jq" && input.FlagNamed(command, "json") != nil:
			return fieldsHint
		case word == "-y" && input.FlagNamed(command, "yes") != nil:
			return "To skip the confirmation, pass --yes."
		case word == "-y" && len(command.Children) == 0:
			return "This command asks for no confirmation: leave out -y."
		}
	}
	return ""
}
