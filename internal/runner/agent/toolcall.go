package agent

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/coder/acp-go-sdk"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// toolCall is what an agent has said about one use of a tool. A request for permission need not repeat that.
type toolCall struct {
	id          acp.ToolCallId
	name, title string
	kind        acp.ToolKind
	// input has the tool's arguments. If they are no object, they are its only field.
	input     map[string]json.RawMessage
	locations []acp.ToolCallLocation
	content   []acp.ToolCallContent
	// server is the tool's MCP server, if the agent has named it.
	server string
	// size is an upper bound of its bytes.
	size int
}

func (c toolCall) isNamed() bool { return c.title != "" || c.name != "" || c.kind != "" }

// with returns the call with the fields of an update that are not empty.
func (c toolCall) with(update acp.ToolCallUpdate) toolCall {
	c.name = cmp.Or(value(update.Name), c.name)
	c.title = cmp.Or(value(update.Title), c.title)
	c.kind = cmp.Or(value(update.Kind), c.kind)
	if locations := value(update.Locations); len(locations) > 0 {
		c.locations = locations
	}
	if content := value(update.Content); len(content) > 0 {
		c.content = content
	}
	var input map[string]json.RawMessage
	if raw := value(update.RawInput); len(raw) > 0 && json.Unmarshal(raw, &input) != nil {
		input = map[string]json.RawMessage{"input": raw}
	}
	if len(input) > 0 {
		c.input = input
	}
	if c.kind == "" && c.has(commandKeys...) { // the kind is optional
		c.kind = acp.ToolKindExecute
	}
	c.server = cmp.Or(c.serverIn(value(update.Meta)), c.server)
	raw, _ := json.Marshal([]any{c.id, c.name, c.title, c.kind, c.input, c.locations, c.content, c.server})
	c.size = len(raw)
	return c
}

func value[T any](p acp.Patch[T]) T {
	v, _ := p.Value()
	return v
}

// serverIn returns the MCP server that a call's metadata names. ACP has no field for it. Unlike a title or an
// argument, metadata is never the model's.
func (c toolCall) serverIn(meta acp.Meta) string {
	var claude struct{ MCPServer struct{ Name string } }
	var gemini struct {
		MCP struct {
			Name string `json:"server_name"`
		}
	}
	_ = json.Unmarshal(meta["claudeCode"], &claude)
	_ = json.Unmarshal(meta["gemini-cli"], &gemini)
	if string(meta["is_mcp_tool_call"]) == "true" && c.name == "" { // Codex wraps the arguments
		return c.text("server")
	}
	return cmp.Or(claude.MCPServer.Name, gemini.MCP.Name)
}

const ownTools = `ask|report|describe_change|get_card|move_card|label_card|comment_card`

// ownTool matches the names that agents give to the tools of triggerd's MCP server.
var ownTool = lazyregexp.MustCompile(`^(mcp__triggerd__|mcp_triggerd_|triggerd_)(` + ownTools + `)$`)

// isOwn reports whether the call is one of triggerd's tools.
func (c toolCall) isOwn() bool {
	if c.server != "" {
		return c.server == serverName
	}
	// The title of a command or an edit may be the model's.
	plain := (c.kind == "" || c.kind == acp.ToolKindOther) && len(c.locations) == 0 && !c.has(commandKeys...)
	return plain && ownTool.MatchString(cmp.Or(c.name, c.title))
}

// commandKeys are the arguments in which agents put a command.
var commandKeys = []string{"command", "cmd"}

func (c toolCall) has(keys ...string) bool {
	return slices.ContainsFunc(keys, func(key string) bool {
		return !slices.Contains([]string{"", "null", "{}", "[]"}, string(c.input[key]))
	})
}

// text returns an argument that is a string.
func (c toolCall) text(key string) (text string) {
	_ = json.Unmarshal(c.input[key], &text)
	return text
}

// line returns the command line that the call runs, and the argument that has it. Gemini sends no arguments, and
// the command as the title.
func (c toolCall) line() (line, key string) {
	if c.kind != acp.ToolKindExecute || c.server != "" {
		return "", ""
	}
	if c.input == nil {
		return c.title, ""
	}
	for _, key := range commandKeys {
		if line := c.text(key); line != "" {
			return line, key
		}
	}
	return "", ""
}

// command returns what the call runs, as either a line or words. Both are empty if it may do anything else.
func (c toolCall) command() (line string, words []string) {
	ambiguous := c.has("env", "environment", "shell") || (c.has("command") && c.has("cmd"))
	if c.kind != acp.ToolKindExecute || c.server != "" || ambiguous {
		return "", nil
	}
	switch line, _ = c.line(); {
	case line != "" && !c.has("args"):
		return line, nil
	case line != "":
		words = unwrapLine(line)
	case json.Unmarshal(c.input["command"], &words) != nil && json.Unmarshal(c.input["cmd"], &words) != nil:
		return "", nil
	}
	var args []string
	if len(words) == 0 || (c.has("args") && json.Unmarshal(c.input["args"], &args) != nil) {
		return "", nil
	}
	return "", append(words, args...)
}

// The names of the arguments that are a directory to run in, and of all that are paths.
var (
	dirKey  = lazyregexp.MustCompile(`(?i)^(cwd|workdir|directory|dir_path|working_?dir(ectory)?)$`)
	pathKey = lazyregexp.MustCompile(`(?i)paths?$|^(file|directory|source|destination|from|to|target)$`)
)

// arguments returns the strings in the arguments whose names match.
func (c toolCall) arguments(name *lazyregexp.Regexp) (texts []string) {
	for key := range c.input {
		var list []string
		if name.MatchString(key) {
			_ = json.Unmarshal(c.input[key], &list)
			texts = append(append(texts, list...), c.text(key))
		}
	}
	return slices.DeleteFunc(texts, func(text string) bool { return text == "" })
}

// paths returns all paths that the call names, in order.
func (c toolCall) paths() []string {
	paths := c.arguments(pathKey)
	for _, location := range c.locations {
		paths = append(paths, location.Path)
	}
	for _, content := range c.content {
		if content.Diff != nil {
			paths = append(paths, content.Diff.Path)
		}
	}
	if pattern := c.text("pattern"); len(paths) > 0 && (strings.HasPrefix(pattern, "/") || strings.Contains(pattern, "../")) {
		paths = append(paths, pattern)
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}
