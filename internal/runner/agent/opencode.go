package agent

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/tailscale/hujson"

	"github.com/triggerd/triggerd/internal/base/smallfile"
	"github.com/triggerd/triggerd/internal/runner/cause"
	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/nesting"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// opencode uses a free model of its own service if its settings name none, or one that it can't reach. A resumed
// conversation keeps its model. So the runner reads the user's choice once, and selects it in every conversation.

const (
	// inlineSettings is the variable whose settings override opencode's files.
	inlineSettings   = "OPENCODE_CONFIG_CONTENT"
	settingsMaxBytes = 1 << 20
	// withoutTitles keeps opencode from sending each first prompt to a small model of its choice, for a title.
	withoutTitles = `{"agent":{"title":{"disable":true}}}`
)

var variableReference = lazyregexp.MustCompile(`\{env:\w+\}`)

// Settings says where an agent finds its own settings.
type Settings struct {
	// Home is the agent's home directory as the runner sees it, and Clone the top of the user's checkout.
	Home, Clone string
	Env         []string
}

// UserSettings returns the Settings outside a sandbox.
func UserSettings(clone string) Settings {
	return Settings{Home: os.Getenv("HOME"), Clone: clone, Env: os.Environ()}
}

// configureOpencode fixes opencode's model, if the user has chosen one.
func (a *Agent) configureOpencode() error {
	inline, err := standardJSON([]byte(cmp.Or(variablesOf(a.params.Settings.Env)[inlineSettings], "{}")))
	if errors.Is(err, nesting.ErrTooDeep) {
		return fmt.Errorf("%s %w", inlineSettings, err)
	}
	if err != nil { // the error may quote a key
		return errors.New(inlineSettings + " must be JSON, so that triggerd can add its own settings for opencode")
	}
	a.program.env = append([]string{inlineSettings + "=" + string(mergeJSON(inline, []byte(withoutTitles)))}, a.program.env...)
	if a.params.Model == "" {
		a.configuredModel = a.params.Settings.opencodeModel()
	}
	return nil
}

// opencodeChoice returns the model to select in a conversation; "" if it keeps its own. That is allowed only for a
// provider that the user has set up, which the runner can't always read: a command line may bring its own settings.
func (a *Agent) opencodeChoice(current string) (string, error) {
	provider, _, hasProvider := strings.Cut(current, "/")
	isUsers := hasProvider && provider != "opencode"
	chosen := a.chosenModel()
	switch {
	case isUsers && (chosen == "" || a.guessesModel()):
		return "", nil
	case chosen == "":
		return "", cause.Blame(cause.Machine, a.modelRequired())
	}
	return chosen, nil
}

// guessesModel reports whether the model comes from settings that the user's own command line may override.
func (a *Agent) guessesModel() bool {
	return a.configuredModel != "" && !slices.Contains(Names, a.params.Agent)
}

func (a *Agent) modelRequired() error {
	const required = "is required for opencode, which would otherwise send your code to a free model of its own choice. "
	if own := UserSettings(a.params.Settings.Clone).opencodeModel(); own != "" && a.params.Sandboxed {
		return tracker.Fieldf("--model", required+"The sandbox hides your own settings: pass the flag, or add `model: %s` to the runner's file", own)
	}
	return tracker.Fieldf("--model", required+"Pass the flag, or add `model: PROVIDER/MODEL` to the runner's file. `opencode models` lists them")
}

// checkOpencodeModel explains the error of findModel, which may be nil, at the runner's start. It also rejects a command
// line that gives opencode other settings than those that the runner has read.
func (c *conversation) checkOpencodeModel(session *opened, notFound error) error {
	if c.job.ReportURL() != "" {
		return notFound
	}
	if notFound != nil {
		return fmt.Errorf("%w. It offers a provider's models only if it has that provider's key or login", notFound)
	}
	if c.guessesModel() && session.model() != c.configuredModel {
		return fmt.Errorf("it is %q, but this command starts with %q: choose one with --model", c.configuredModel, session.model())
	}
	return nil
}

// opencodeModel returns the model that opencode's settings name; "" if they name none. It reads them in opencode's
// order, instead of asking that program, which would run the repository's plugins.
func (s Settings) opencodeModel() (model string) {
	v := variablesOf(s.Env)
	read := func(text []byte) {
		var settings struct{ Model string }
		if text, err := standardJSON(text); err == nil && json.Unmarshal(text, &settings) == nil {
			model = cmp.Or(settings.Model, model)
		}
	}
	readDirs := func(dirs ...string) {
		for _, dir := range dirs {
			read(readSettings(filepath.Join(dir, "opencode.json")))
			read(readSettings(filepath.Join(dir, "opencode.jsonc")))
		}
	}
	global := filepath.Join(cmp.Or(v["XDG_CONFIG_HOME"], filepath.Join(s.Home, ".config")), "opencode")
	read(readSettings(filepath.Join(global, "config.json")))
	readDirs(global)
	read(readSettings(v["OPENCODE_CONFIG"]))
	if !v.isOn("OPENCODE_DISABLE_PROJECT_CONFIG") {
		readDirs(s.Clone, filepath.Join(s.Clone, ".opencode"))
	}
	readDirs(filepath.Join(s.Home, ".opencode"), v["OPENCODE_CONFIG_DIR"])
	read([]byte(v[inlineSettings]))
	readDirs("/etc/opencode")
	model = variableReference.ReplaceAllStringFunc(model, func(reference string) string {
		return v[strings.TrimSuffix(strings.TrimPrefix(reference, "{env:"), "}")]
	})
	return strings.TrimSpace(model)
}

// readSettings returns the text at an absolute path; nil if that is no regular file, as an agent may arrange.
func readSettings(path string) []byte {
	if !filepath.IsAbs(path) {
		return nil
	}
	file, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil
	}
	defer func() { _ = file.Close() }()
	if info, err := file.Stat(); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	text, _ := io.ReadAll(io.LimitReader(file, settingsMaxBytes))
	return text
}

// standardJSON removes a byte order mark, comments and trailing commas.
func standardJSON(text []byte) ([]byte, error) {
	text, _ = smallfile.Text(text) // OpenCode tolerates invalid bytes
	if err := nesting.CheckJSON(text); err != nil {
		return nil, err
	}
	return hujson.Standardize(fmt.Appendf(nil, "%s\n", text))
}

// mergeJSON returns an object with the members of another added at each depth. Untouched values keep the order of
// their members, which matters for opencode's permissions.
func mergeJSON(base, added json.RawMessage) json.RawMessage {
	var members, additions map[string]json.RawMessage
	if json.Unmarshal(base, &members) != nil || json.Unmarshal(added, &additions) != nil || members == nil {
		return added
	}
	for name, value := range additions {
		members[name] = mergeJSON(members[name], value)
	}
	merged, _ := json.Marshal(members)
	return merged
}

// Complete adds what opencode needs to a proposal. It returns the model of the user's own settings, if they name one,
// and what is left to do.
func (c *Choice) Complete(clone string, sandboxed bool) (model string, notes []string) {
	if !programs[c.Name].isOpencode {
		return "", nil
	}
	if model = UserSettings(clone).opencodeModel(); model == "" {
		notes = append(notes, "The runner will not start until you choose opencode's model: add `model: PROVIDER/MODEL`. `opencode models` lists them.")
	}
	if !sandboxed {
		return model, notes
	}
	provider, _, _ := strings.Cut(model, "/")
	c.KeyVariable = cmp.Or(providerKeys[provider], "your provider's key and name its variable in `sandbox-env`")
	notes = append(notes, "The sandbox hides opencode's settings. If they define your provider or its address, add their file to `sandbox-read`, and the host to `sandbox-host`.")
	if !isInstalled("rg") {
		notes = append(notes, "Install ripgrep (`rg`). opencode needs it to search files, and can't download it in the sandbox.")
	}
	return model, notes
}

// providerKeys has the variable of each provider that the sandbox allows for opencode.
var providerKeys = map[string]string{
	"anthropic": "ANTHROPIC_API_KEY", "openai": "OPENAI_API_KEY", "google": "GOOGLE_GENERATIVE_AI_API_KEY", "opencode": "OPENCODE_API_KEY",
}
