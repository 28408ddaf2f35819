package cli

import (
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/triggerd/triggerd/internal/cli/internal/input"
)

// examples are shown in the help of their commands. A group of commands shows its first ones.
const examples = `
init
apply triggers.yaml
apply triggers.yaml --dry-run
export > triggers.yaml
convert --board hello > housekeeping.yaml
convert .github/labeler.yml --repository octo/hello
serve --listen 127.0.0.1:8080 --apply triggers.yaml
status
status --json
stats --since 7d
pause --bot coder --note 'it floods'
resume --bot coder
connect gitea https://git.example.com/octo/hello
github connect octo/hello
cards create 'Fix the login' --board work --label bug
cards move work-7 --to ready
cards ls --board work --label bug
cards show work-7
cards comment work-7 'Looks good'
cards label work-7 --add ship-it
cards edit work-7 --title 'Fix the logout'
cards assign work-7 --add mona
cards comments work-7
cards launches work-7
cards delete work-7
runs watch work-7
runs answer work-7 'Use the main branch'
runs show work-7 --web
runs logs work-7
runs stop work-7
runs ls --bot coder
launches ls --state failed --newer-than 1d
launches causes --all-tenants
launches show 12/ship
launches retry work-7
launches retry --all --state failed --bot coder
launches release work-7
launches discard 12/ship --note 'done by hand'
launches rerun 12/ship
launches stop work-7
launches resolve 12/ship --confirmed
triggers create ship --bot coder --board work --to ready --label ship-it
triggers create --title 'Assign bugs' --label bug --do assign=mona
triggers create standup --bot reporter --schedule '0 9 * * 1-5' --zone Europe/Berlin
triggers explain work-7
triggers run ship --card work-7
triggers run ship --all
triggers pause ship --note 'it floods'
triggers pause --policy housekeeping
triggers resume ship
triggers undo stale --since 2h
triggers ls
triggers show ship
triggers edit ship --approve
triggers enable ship
triggers disable ship
triggers dry-run ship --since 7d
triggers log ship
triggers versions ship
triggers versions ship --revision 3
triggers delete ship
boards create work --column Todo,Ready,Done:terminal
boards ls
boards show work
boards edit work --column Review
boards delete work
bots create coder --url https://bots.example.com/launch --reports
bots ls
bots show coder
bots edit coder --max-duration 2h
bots test coder
bots who coder
bots delete coder
connections ls
connections check gitea
connections show gitea
connections edit gitea --comments
connections create ci --provider webhook --event-kind ci.failed
connections deliveries gitea
connections delete gitea
events ls --limit 20
tenants create acme
tenants ls
tokens create ci --role editor
tokens invite mona
tokens ls
tokens revoke ci
people ls
people revoke mona
postgres schema > migration.sql
postgres import --all
postgres import --tenant 42
`

const groupExamplesMax = 6

// addExamples appends the examples to the help of the commands.
func addExamples(k *kong.Kong) error {
	eachCommand(k.Model.Node, func(command *kong.Node) {
		if found := examplesOf(command); found != nil {
			command.Detail = strings.TrimLeft(command.Detail+"\n\nExamples:\n\n    ", "\n") + strings.Join(found, "\n    ")
		}
	})
	return nil
}

func examplesOf(command *kong.Node) (found []string) {
	prefix := commandNames(command) + " "
	for line := range strings.SplitSeq(examples, "\n") {
		if strings.HasPrefix(line+" ", prefix) && len(found) < groupExamplesMax {
			found = append(found, "triggerd "+line)
		}
	}
	return found
}

// usageHint says how to use a command, after a mistake in its arguments. command is nil for the program itself.
func usageHint(command *kong.Node, args []string) string {
	hint := guessHint(command, args)
	if hint != "" {
		hint += "\n"
	}
	if command == nil {
		return hint + "Run `triggerd --help` for usage."
	}
	var names []string
	for _, child := range command.Children {
		if !child.Hidden {
			names = append(names, child.Name)
		}
	}
	found := examplesOf(command)
	json := slices.Index(args, "--json")
	switch {
	case names != nil:
		hint += "Its commands are: " + strings.Join(names, ", ") + ".\n"
	case hint != "":
	case json >= 0 && json < len(args)-1 && !strings.HasPrefix(args[json+1], "-") && input.FlagNamed(command, "json") != nil:
		hint = fieldsHint + "\n"
	case found != nil:
		hint = "For example: " + found[0] + "\n"
	}
	return hint + "Run `triggerd " + commandNames(command) + " --help` for usage."
}
