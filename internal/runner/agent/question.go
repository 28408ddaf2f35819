package agent

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/coder/acp-go-sdk"

	"github.com/triggerd/triggerd/pkg/trigger"
)

const howToAnswer = "Answer **yes** to allow it once, or **always** to allow exactly this request on this card. " +
	"An answer with a condition, or any other, denies it and goes to the agent."

// question returns the Markdown that asks for permission in the worktree dir. Its first line can stand alone. It
// leaves out only what it shows elsewhere, and fails if a person would not see the whole request.
func (c toolCall) question(dir string, secrets ...string) (string, error) {
	r := &request{call: c, dir: dir, arguments: maps.Clone(c.input)}
	parts := []string{r.heading(), r.reason(), r.changes(), r.remarks()}
	question := paragraphs(append(parts, r.otherArguments(), howToAnswer)...)
	switch {
	case len(question) > trigger.DetailMaxBytes:
		return "", fmt.Errorf("it is longer than %d KiB", trigger.DetailMaxBytes>>10)
	case masksSyntax(question, secrets...):
		return "", errors.New("masking a secret in it would hide more than the secret")
	}
	return question, nil
}

// request words the parts of a question.
type request struct {
	call toolCall
	dir  string
	// arguments are those that no part has shown yet.
	arguments map[string]json.RawMessage
	// titleShown is set if the call's title would add nothing.
	titleShown bool
}

// shown removes the arguments that have one of some names, and a text as their value.
func (r *request) shown(text string, keys ...string) {
	for _, key := range keys {
		var value *string
		if json.Unmarshal(r.arguments[key], &value) == nil && value != nil && *value == text {
			delete(r.arguments, key)
		}
	}
}

// heading asks about the command, the paths or the tool.
func (r *request) heading() string {
	c := r.call
	paths := c.shownPaths(r.dir)
	elsewhere := labelled("Path:", strings.Join(slices.DeleteFunc(slices.Clone(paths), func(path string) bool { return path == "." }), "\n"))
	if line, key := c.line(); line != "" {
		delete(r.arguments, key)
		r.titleShown = strings.Contains(line, c.title)
		return paragraphs(askAbout("Run", line, "this command"), elsewhere)
	}
	if r.isAboutFiles() {
		hasDiff := slices.ContainsFunc(c.content, func(content acp.ToolCallContent) bool { return content.Diff != nil })
		r.titleShown = hasDiff || (len(c.input) > 0 && namesFile(c.title, paths[0]))
		return askAbout(verbs[c.kind], strings.Join(paths, "\n"), "these paths")
	}
	tool := cmp.Or(c.name, c.title, string(c.kind), "(no title)")
	r.titleShown = c.title == tool
	return paragraphs(askAbout("Allow", tool, "this call"), labelled("MCP server:", c.server), elsewhere)
}

// askAbout returns a question about a subject. If that needs lines of its own, the question calls it what.
func askAbout(verb, subject, what string) string {
	if fitsInline(subject) {
		return verb + " `" + subject + "`?"
	}
	return block(verb+" "+what+"?", subject)
}

func (r *request) isAboutFiles() bool {
	c := r.call
	return verbs[c.kind] != "" && len(c.paths()) > 0 && c.server == "" && !c.has(commandKeys...)
}

// reason says why no rule grants the call.
func (r *request) reason() string {
	anyFails := func(edit bool) bool {
		return slices.ContainsFunc(r.call.paths(), func(path string) bool { return !inside(r.dir, path, edit) })
	}
	onlyReads := r.call.kind == acp.ToolKindRead || r.call.kind == acp.ToolKindSearch
	switch {
	case r.call.kind == acp.ToolKindExecute && r.call.server == "":
		return "It needs permission, because the runner's `--allow` does not cover it."
	case anyFails(false):
		return "It needs permission, because a path leads outside the worktree."
	case r.isAboutFiles() && !onlyReads && anyFails(true):
		return "It needs permission, because the path is protected: such files run with more rights than the agent has."
	}
	return "It needs permission, because no rule of the runner covers this tool."
}

// changes returns the diffs.
func (r *request) changes() string {
	var parts, all []string
	for _, content := range r.call.content {
		diff := content.Diff
		if diff == nil {
			continue
		}
		before := *cmp.Or(diff.OldText, new(string))
		isExcerpt := before != "" && before == cmp.Or(r.call.text("old_string"), r.call.text("oldString"))
		lines := changedLines(before, diff.NewText, isExcerpt)
		all = append(all, lines...)
		if len(r.call.shownPaths(r.dir)) > 1 {
			lines = slices.Insert(lines, 0, shownPath(r.dir, diff.Path))
		}
		parts = append(parts, block("", strings.Join(lines, "\n")))
		r.shown(before, "old_string", "oldString")
		r.shown(diff.NewText, "content", "new_string", "newString")
	}
	if patch := r.call.text("diff"); len(all) > 0 && repeats(patch, all) { // opencode sends both forms
		r.shown(patch, "diff")
	}
	return paragraphs(parts...)
}

// remarks returns the agent's own words about the call.
func (r *request) remarks() string {
	c := r.call
	texts := []string{strings.Replace(textOf(c.content), "[current working directory "+r.dir+"]", "", 1)} // Gemini's
	if !r.titleShown {
		texts = append(texts, strings.ReplaceAll(c.title, r.dir+"/", ""))
	}
	if line, _ := c.line(); line != "" {
		for _, key := range []string{"description", "justification"} {
			texts = append(texts, c.text(key))
			r.shown(c.text(key), key)
		}
	}
	var distinct []string
	for _, text := range texts {
		if text = strings.TrimSpace(text); text != "" && !slices.Contains(distinct, text) {
			distinct = append(distinct, text)
		}
	}
	return labelled("The agent says:", strings.Join(distinct, "\n"))
}

// otherArguments returns the arguments that nothing else shows. Among several paths, their names tell the roles.
func (r *request) otherArguments() string {
	onePath := r.isAboutFiles() && len(r.call.shownPaths(r.dir)) == 1
	for key, raw := range r.arguments {
		switch {
		case dirKey.MatchString(key):
			r.shown(r.dir, key)
		case pathKey.MatchString(key) && onePath:
			r.shown(r.call.text(key), key)
		case key == "replace_all" && string(raw) == "false":
			delete(r.arguments, key)
		}
	}
	return block("Arguments:", indented(r.arguments))
}

// shownPaths returns the call's paths as people see them.
func (c toolCall) shownPaths(dir string) []string {
	paths := c.paths()
	for i, path := range paths {
		paths[i] = shownPath(dir, path)
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// shownPath removes the worktree dir from the beginning of a path. It cleans nothing, so ".." stays visible.
func shownPath(dir, path string) string {
	if rest, ok := strings.CutPrefix(path+"/", dir+"/"); ok {
		return cmp.Or(strings.Trim(rest, "/"), ".")
	}
	return path
}

// indented returns arguments as JSON for people; "" if there are none.
func indented(input map[string]json.RawMessage) string {
	if len(input) == 0 {
		return ""
	}
	values := make(map[string]any, len(input))
	for key, raw := range input { // decoding removes needless escapes, such as \u003c
		in := json.NewDecoder(strings.NewReader(string(raw)))
		in.UseNumber()
		var v any
		_ = in.Decode(&v)
		values[key] = v
	}
	var text strings.Builder
	out := json.NewEncoder(&text)
	out.SetEscapeHTML(false)
	_ = out.Encode(values)
	if text.Len() <= trigger.DetailMaxBytes { // indentation multiplies the length by the depth
		text.Reset()
		out.SetIndent("", "  ")
		_ = out.Encode(values)
	}
	return strings.TrimSpace(text.String())
}

// digest identifies what the call does. The words in which a model describes a command are no part of that.
func (c toolCall) digest() string {
	if c.has(commandKeys...) && c.server == "" {
		c.title = ""
		c.content = nil
		c.input = maps.Clone(c.input)
		delete(c.input, "description")
	}
	raw, _ := json.Marshal([]any{c.kind, c.server, c.name, c.title, c.input, c.locations, c.content})
	sum := sha256.Sum256(raw)
	return hex.EncodeToString(sum[:])
}
