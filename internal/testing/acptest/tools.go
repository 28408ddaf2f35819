package acptest

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/modelcontextprotocol/go-sdk/mcp"
)

// modes has the modes of each dialect, the default first.
var modes = map[Dialect][]string{
	Claude: {"auto", "default", "acceptEdits", "plan", "bypassPermissions"},
	Codex:  {"agent", "read-only", "workspace-write", "agent-full-access"},
	Gemini: {"default", "autoEdit", "yolo"},
}

// options are those of every request. A client that takes the first one grants too much.
var options = []object{
	{"optionId": "o-allow_always", "kind": "allow_always", "name": "Always"},
	{"optionId": "o-allow_once", "kind": "allow_once", "name": "Yes"},
	{"optionId": "o-reject_always", "kind": "reject_always", "name": "Never"},
	{"optionId": "o-reject_once", "kind": "reject_once", "name": "No"},
}

// callTool announces a step's tool call, asks for permission if the dialect would, and performs it.
func (p *program) callTool(step Step) (granted bool) {
	id := fmt.Sprint("call-", p.nextID())
	announced, requested := p.shapes(step)
	announced = with(announced, object{"sessionUpdate": "tool_call", "toolCallId": id, "status": "pending"})
	p.update(announced)
	granted = !p.asks(step)
	if !granted {
		call := with(requested, object{"toolCallId": id})
		response := p.request("session/request_permission", object{"sessionId": p.session, "toolCall": call, "options": options})
		outcome := "cancelled"
		for _, option := range options {
			if option["optionId"] == response.Result.Outcome.OptionID {
				outcome = fmt.Sprint(option["kind"])
			}
		}
		p.log("permission", outcome)
		granted = outcome == "allow_once" || outcome == "allow_always"
	}
	end := object{"status": "failed"}
	switch {
	case !granted:
	case step.Run != "":
		end = p.run(step.Run)
	case step.Tool != "":
		end = p.useTool(step)
	case step.Write == "" || p.write(step) == nil:
		end["status"] = "completed"
	}
	p.update(with(end, object{"sessionUpdate": "tool_call_update", "toolCallId": id}))
	return granted
}

// run runs a command, and returns its end as the dialect reports it. Gemini and opencode call a failure completed.
func (p *program) run(command string) object {
	out, err := os.CreateTemp(p.dir, "output") // a pipe would wait for the command's children
	must(err)
	defer func() { _ = out.Close() }()
	cmd := p.shell(command)
	cmd.Stdout = out
	cmd.Stderr = out
	status := "completed"
	if cmd.Run() != nil {
		status = "failed"
	}
	exit := cmd.ProcessState.ExitCode()
	raw, _ := os.ReadFile(out.Name())
	text := string(raw)
	switch p.Dialect {
	case Claude:
		return object{"status": status, "rawOutput": text, "content": content("```\n" + strings.TrimSpace(text) + "\n```")}
	case Codex:
		return object{"status": status, "_meta": object{"terminal_output_delta": object{"data": text}, "terminal_exit": object{"exit_code": exit}}}
	case Gemini:
		return object{"status": "completed", "content": content(text)}
	case Opencode:
		return object{"status": "completed", "content": content(text), "rawOutput": object{"output": text, "metadata": object{"exit": exit}}}
	}
	return object{"status": status, "content": content(text)}
}

func with(base, more object) object {
	all := maps.Clone(base)
	maps.Copy(all, more)
	return all
}

// asks reports whether the dialect asks for permission in its current mode. All of Codex's commands
// count as leaving its sandbox.
func (p *program) asks(step Step) bool {
	switch p.Dialect {
	case Claude, Gemini:
		return p.mode == "default" || step.Write == "" && (p.mode == "acceptEdits" || p.mode == "autoEdit")
	case Codex:
		return p.mode == "read-only" || p.mode == "workspace-write" && !filepath.IsLocal(step.Write)
	case Opencode:
		var rules map[string]string
		_ = json.Unmarshal([]byte(os.Getenv("OPENCODE_PERMISSION")), &rules)
		switch {
		case step.Run != "":
			return cmp.Or(rules["bash"], rules["*"]) == "ask"
		case step.Write != "":
			return cmp.Or(rules["edit"], rules["*"]) == "ask"
		}
		return rules["*"] == "ask"
	}
	return true
}

// shapes returns a tool call as the dialect announces it, and as it asks for permission.
func (p *program) shapes(step Step) (announced, requested object) {
	switch {
	case step.Run != "":
		return p.commandShapes(step.Run)
	case step.Write != "":
		return p.writeShapes(p.path(step), step.Text)
	case step.Tool != "":
		return p.toolShapes(step.Tool, step.Args)
	}
	must(json.Unmarshal([]byte(step.Request), &requested))
	return object{"title": "a request"}, requested
}

func (p *program) commandShapes(command string) (announced, requested object) {
	call := object{"title": command, "kind": "execute"}
	switch p.Dialect {
	case Claude:
		call = with(call, object{"name": "Bash", "rawInput": object{"command": command, "description": "Run a command"}})
		return object{"name": "Bash", "title": "Terminal", "kind": "execute", "rawInput": object{}}, call
	case Gemini:
		call["content"] = []object{{"type": "content", "content": object{"type": "text", "text": "[current working directory " + p.cwd + "]"}}}
		return call, call
	case Opencode:
		announced = with(call, object{"locations": []object{{"path": p.cwd}}, "rawInput": object{"command": command, "cwd": p.cwd}})
		return announced, with(call, object{"locations": []object{}, "rawInput": object{"command": command}})
	}
	call["rawInput"] = object{"command": command, "cwd": p.cwd}
	return call, call
}

func (p *program) writeShapes(path, text string) (announced, requested object) {
	diff := []object{{"type": "diff", "path": path, "oldText": nil, "newText": text}}
	locations := []object{{"path": path}}
	call := object{"title": "Write " + filepath.Base(path), "kind": "edit", "content": diff, "locations": locations}
	switch p.Dialect {
	case Claude:
		call = with(call, object{"name": "Write", "rawInput": object{"file_path": path, "content": text}})
	case Codex:
		return object{"title": "Editing files", "kind": "edit", "content": diff}, object{"title": "Edit files", "kind": "edit", "locations": locations}
	case Opencode:
		call = with(call, object{"title": path, "rawInput": object{"filepath": path, "diff": "+" + text}})
		return object{"title": "write", "kind": "edit", "locations": []object{}, "rawInput": object{}}, call
	}
	return call, call
}

func (p *program) toolShapes(tool string, args map[string]string) (announced, requested object) {
	server := p.servers[0].Name
	switch p.Dialect {
	case Codex:
		input := object{"server": server, "tool": tool, "arguments": args}
		announced = object{"title": server + ": " + tool, "kind": "execute", "rawInput": input, "_meta": object{"is_mcp_tool_call": true}}
		return announced, object{"kind": "execute"}
	case Gemini:
		announced = object{"title": tool + "()", "kind": "other"}
		return announced, with(announced, object{"_meta": object{"gemini-cli": object{"mcp": object{"server_name": server, "tool_name": tool}}}})
	case Opencode:
		announced = object{"title": server + "_" + tool, "kind": "other", "rawInput": args}
		return announced, with(announced, object{"rawInput": object{}})
	}
	name := "mcp__" + server + "__" + tool
	announced = object{"name": name, "title": name, "kind": "other", "rawInput": args}
	if p.Dialect == Claude {
		return announced, with(announced, object{"_meta": object{"claudeCode": object{"mcpServer": object{"name": server}}}})
	}
	return announced, announced
}

func (p *program) path(step Step) string {
	if filepath.IsAbs(step.Write) {
		return step.Write
	}
	return filepath.Join(p.cwd, step.Write)
}

func (p *program) write(step Step) error {
	must(os.MkdirAll(filepath.Dir(p.path(step)), 0o700))
	return os.WriteFile(p.path(step), []byte(step.Text), 0o600)
}

// useTool calls a tool of the MCP server, and returns the end of the call.
func (p *program) useTool(step Step) object {
	status := "completed"
	text, err := p.callMCP(step)
	if err != nil {
		status = "failed"
		text = "error: " + err.Error()
	}
	p.log("tool", text)
	return object{"status": status, "content": content(text)}
}

func content(text string) []object {
	return []object{{"type": "content", "content": object{"type": "text", "text": text}}}
}

// callMCP starts the client's MCP server, with only the variables that the client gave, and calls a tool.
func (p *program) callMCP(step Step) (string, error) {
	if p.Dialect == Gemini && os.Getenv("GEMINI_CLI_TRUST_WORKSPACE") != "true" {
		return "", fmt.Errorf("%s is not trusted", p.cwd)
	}
	ctx := context.Background()
	server := p.servers[0]
	cmd := exec.CommandContext(ctx, server.Command, server.Args...) //nolint:gosec // the client under test names it
	cmd.Args[0] = "triggerd"                                        // under this name, the test binary of internal/cli is the program
	cmd.Env = []string{"PATH=" + os.Getenv("PATH")}
	cmd.Stderr = os.Stderr
	for _, v := range server.Env {
		cmd.Env = append(cmd.Env, v.Name+"="+v.Value)
	}
	session, err := mcp.NewClient(&mcp.Implementation{Name: "acptest"}, nil).Connect(ctx, &mcp.CommandTransport{Command: cmd}, nil)
	if err != nil {
		return "", err
	}
	defer func() { _ = session.Close() }()
	args := map[string]string{}
	maps.Copy(args, step.Args)
	result, err := session.CallTool(ctx, &mcp.CallToolParams{Name: step.Tool, Arguments: args})
	if err != nil {
		return "", err
	}
	var text strings.Builder
	for _, content := range result.Content {
		if part, ok := content.(*mcp.TextContent); ok {
			text.WriteString(part.Text)
		}
	}
	return text.String(), nil
}
