package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
	"github.com/triggerd/triggerd/internal/cli/runs"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// completeCommand is what the scripts of `completion` call, with the words of the command line
// up to the cursor. It prints what may stand there.
const completeCommand = "__complete"

type completionCmd struct {
	Shell string `arg:"" enum:"bash,zsh,fish" help:"The shell: ${enum}."`
}

// Help implements kong.HelpProvider.
func (completionCmd) Help() string {
	return `Add one of these lines to ~/.bashrc, to ~/.zshrc after compinit, or to
~/.config/fish/config.fish:

    eval "$(triggerd completion bash)"
    source <(triggerd completion zsh)
    triggerd completion fish | source`
}

var completionScripts = map[string]string{
	"bash": `_triggerd() {
	local IFS=$'\n'
	COMPREPLY=($(triggerd ` + completeCommand + ` "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null))
}
complete -o default -F _triggerd triggerd
`,
	"zsh": `_triggerd() {
	local -a found
	found=(${(f)"$(triggerd ` + completeCommand + ` "${(@)words[2,CURRENT]}" 2>/dev/null)"})
	if (( $#found )); then compadd -a found; else _files; fi
}
compdef _triggerd triggerd
`,
	"fish": `function __triggerd
	set -l before (commandline -opc)
	set -l word (commandline -ct)
	set -l found (triggerd ` + completeCommand + ` $before[2..] "$word" 2>/dev/null)
	if set -q found[1]
		printf '%s\n' $found
	else
		__fish_complete_path "$word"
	end
end
complete -c triggerd -f -a '(__triggerd)'
`,
}

// Run prints the script.
func (c *completionCmd) Run(std output.Streams) error {
	_, err := io.WriteString(std.Out, completionScripts[c.Shell])
	return err
}

// complete prints what the last word may become.
func complete(ctx context.Context, app *kong.Application, words []string, w io.Writer) {
	last, before := "", ""
	if n := len(words); n > 0 {
		last, words = words[n-1], words[:n-1]
	}
	if last == "=" { // bash splits --state=f into three words
		last = ""
	}
	node := app.Node
	var flag *kong.Flag // that the next word is the value of
	given := make(map[string]string)
	for _, word := range words {
		name, value, whole := strings.Cut(word, "=")
		switch {
		case word == "=":
		case flag != nil:
			given[flag.Name], flag = word, nil
		case strings.HasPrefix(word, "-"):
			if flag = flagOf(node, name); flag != nil && whole {
				given[flag.Name], flag = value, nil
			}
		default:
			if i := slices.IndexFunc(node.Children, func(c *kong.Node) bool { return c.Name == word || slices.Contains(c.Aliases, word) }); i >= 0 {
				node = node.Children[i]
			}
		}
	}
	if name, value, whole := strings.Cut(last, "="); whole && flag == nil {
		if flag = flagOf(node, name); flag != nil {
			last, before = value, name+"="
		}
	}
	var found []string
	switch {
	case flag != nil && flag.Enum != "":
		found = strings.Split(flag.Enum, ",")
	case flag != nil && flag.Name == "tenant":
		found = namesOf(ctx, "tenants", given)
	case flag != nil && flag.PlaceHolder == "KIND":
		for _, kind := range match.EventKinds() {
			found = append(found, string(kind))
		}
	case flag != nil:
		found = namesOf(ctx, flag.PlaceHolder, given)
	case strings.HasPrefix(last, "-"):
		for _, f := range node.Flags {
			if !f.Hidden {
				found = append(found, "--"+f.Name)
			}
		}
	case len(node.Children) > 0:
		for _, c := range node.Children {
			if !c.Hidden {
				found = append(found, c.Name)
			}
		}
	case len(node.Positional) > 0 && node.Positional[0].Enum != "":
		found = strings.Split(node.Positional[0].Enum, ",")
	case len(node.Positional) > 0 && node.Positional[0].Name == "card":
		found = namesOf(ctx, "cards", given)
	case len(node.Positional) > 0 && node.Positional[0].Name == "launch":
		given["verb"] = strings.Replace(node.Name, "retry", "replay", 1)
		found = namesOf(ctx, "launches", given)
	case len(node.Positional) > 0 && node.Name != "create" && node.Parent != nil:
		found = namesOf(ctx, node.Parent.Name, given)
	}
	for _, f := range found {
		if strings.HasPrefix(f, last) && output.Completable.MatchString(f) {
			fmt.Fprintln(w, before+f)
		}
	}
}

// flagOf returns the flag of a word if its value is the next word.
func flagOf(node *kong.Node, word string) *kong.Flag {
	for _, f := range node.Flags {
		if (word == "--"+f.Name || f.Short != 0 && word == "-"+string(f.Short)) && !f.IsBool() {
			return f
		}
	}
	return nil
}

// completedLists are the lists that have the values of arguments, by the group of commands, and
// of flags, by their placeholder.
var completedLists = map[string]string{
	"boards": "boards", "bots": "bots", "triggers": "subscriptions", "connections": "hooks", "projections": "projections", "cards": "cards", "launches": "effects",
	"BOARD": "boards", "COLUMN": "boards", "BOT": "bots", "TRIGGER": "subscriptions", "CARD": "cards",
}

// completedMax is how many entries of a list are read, if the server is quick enough.
const completedMax = 500

// completionWait is how long a shell waits for names. Tests lengthen it.
var completionWait = time.Second

// namesOf returns the names of the tenant's boards, bots and so on, from the server that the
// flags or the environment name.
func namesOf(ctx context.Context, what string, given map[string]string) (names []string) {
	server := call.APIFlags{
		Server:    cmp.Or(given["server"], os.Getenv("TRIGGERD_SERVER")),
		TokenFile: cmp.Or(given["token-file"], os.Getenv("TRIGGERD_TOKEN_FILE")),
	}
	ctx, cancel := context.WithTimeout(ctx, completionWait)
	defer cancel()
	if server.Resolve(ctx) != nil || server.Server == "" {
		return nil
	}
	tenant := cmp.Or(given["tenant"], os.Getenv("TRIGGERD_TENANT"))
	if tenant == "" {
		tenant, _ = server.DefaultTenant(ctx)
	}
	path := client.Path(what)
	if what != "tenants" && what != "tokens" {
		if completedLists[what] == "" || tenant == "" {
			return nil
		}
		path = call.TenantPath(tenant, completedLists[what])
	}
	_ = server.With(ctx, output.Streams{Out: io.Discard, Err: io.Discard}, func(a *call.APIClient) error {
		page, err := a.Pages(ctx, path, nil, completedMax)
		if what == "launches" {
			names = runs.LaunchNames(page.Items, given["verb"])
			return err
		}
		for _, text := range page.Items {
			i, err := output.DecodeItem(text)
			if err != nil {
				return err
			}
			switch board := given["board"]; {
			case what == "tenants":
				names = append(names, i.Str("tenant_id"))
			case what != "COLUMN":
				names = append(names, i.Str("name"))
			case board == "" || board == i.Str("name"):
				names = append(names, strings.Split(view.ColumnIDs(i), ", ")...)
			}
		}
		return err
	})
	slices.Sort(names)
	return slices.Compact(names)
}
