//go:build soak

package realagents_test

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"
)

// blocks is content that is either a string or a list of blocks.
type blocks []block

type block struct {
	Type, Text string
	Content    blocks
}

func (b *blocks) UnmarshalJSON(raw []byte) error {
	var text string
	if json.Unmarshal(raw, &text) == nil {
		*b = blocks{{Type: "text", Text: text}}
		return nil
	}
	return json.Unmarshal(raw, (*[]block)(b))
}

func (b blocks) String() string {
	texts := make([]string, 0, len(b))
	for _, block := range b {
		texts = append(texts, block.Text)
	}
	return strings.Join(texts, "\n")
}

// anthropicBody is a request to the Messages API, by Claude Code or opencode.
type anthropicBody struct {
	Model    string
	Tools    []struct{ Name string }
	Messages []struct {
		Role    string
		Content blocks
	}
}

func (b *anthropicBody) request() (r request) {
	for _, tool := range b.Tools {
		r.tools = append(r.tools, tool.Name)
	}
	for _, message := range b.Messages {
		for _, block := range message.Content {
			switch block.Type {
			case "tool_result":
				r.entries = append(r.entries, entry{roleResult, block.Content.String()})
			case "text":
				r.entries = append(r.entries, entry{message.Role, block.Text})
			}
		}
	}
	return r
}

func (*anthropicBody) call(r request, s step) (name string, input object) {
	write, file, shell, mcp := "write", "filePath", "bash", "triggerd_"
	if slices.Contains(r.tools, "Bash") { // Claude Code
		write, file, shell, mcp = "Write", "file_path", "Bash", "mcp__triggerd__"
	}
	switch {
	case s.plan != "" && slices.Contains(r.tools, "TaskCreate"):
		return "TaskCreate", object{"subject": s.plan, "description": s.plan}
	case s.plan != "" && shell == "Bash":
		return "TodoWrite", object{"todos": []object{{"content": s.plan, "activeForm": s.plan, "status": "pending"}}}
	case s.plan != "":
		return "todowrite", object{"todos": []object{{"content": s.plan, "priority": "high", "status": "pending"}}}
	case s.replaces != "" && shell == "Bash":
		return "Edit", object{file: path.Join(r.dir, s.write), "old_string": s.replaces, "new_string": s.content}
	case s.replaces != "":
		return "edit", object{file: path.Join(r.dir, s.write), "oldString": s.replaces, "newString": s.content}
	case s.write != "":
		return write, object{file: path.Join(r.dir, s.write), "content": s.content}
	case s.run != "":
		return shell, object{"command": s.run, "description": "Run a command"}
	case s.ask != "":
		return mcp + "ask", object{"question": s.ask}
	case s.describe != nil:
		return mcp + "describe_change", s.describe
	}
	return "", nil
}

func (b *anthropicBody) respond(r request, s step) (events []object, whole object) {
	id := "msg_" + rand.Text()
	message := func(content []object, stop any) object {
		return object{
			"id": id, "type": "message", "role": "assistant", "model": b.Model, "content": content, "stop_reason": stop,
			"usage": object{"input_tokens": inputTokens, "output_tokens": outputTokens},
		}
	}
	events = []object{{"type": "message_start", "message": message([]object{}, nil)}}
	var content []object
	add := func(whole, empty, delta object) {
		events = append(events,
			object{"type": "content_block_start", "index": len(content), "content_block": empty},
			object{"type": "content_block_delta", "index": len(content), "delta": delta},
			object{"type": "content_block_stop", "index": len(content)})
		content = append(content, whole)
	}
	if s.say != "" {
		add(object{"type": "text", "text": s.say}, object{"type": "text", "text": ""}, object{"type": "text_delta", "text": s.say})
	}
	stop := "end_turn"
	if name, input := b.call(r, s); name != "" {
		stop = "tool_use"
		callID := "toolu_" + rand.Text()
		use := func(input object) object {
			return object{"type": "tool_use", "id": callID, "name": name, "input": input}
		}
		add(use(input), use(object{}), object{"type": "input_json_delta", "partial_json": asJSON(input)})
	}
	end := object{"type": "message_delta", "delta": object{"stop_reason": stop}, "usage": object{"output_tokens": outputTokens}}
	return append(events, end, object{"type": "message_stop"}), message(content, stop)
}

func (*anthropicBody) limit() object {
	return object{"type": "error", "error": object{"type": "rate_limit_error", "message": "This request would exceed your rate limit."}}
}

// openAIBody is a request to the Responses API, by Codex. Its model calls all tools from JavaScript, through exec.
type openAIBody struct {
	Tools []openAITool
	Input []struct {
		Type, Role      string
		Content, Output blocks
		Tools           []openAITool
	}
}

// openAITool is a tool, or a namespace of tools.
type openAITool struct {
	Name  string
	Tools []struct{ Name string }
}

func (b *openAIBody) tools() []openAITool {
	tools := slices.Clone(b.Tools)
	for _, item := range b.Input {
		tools = append(tools, item.Tools...)
	}
	return tools
}

func (b *openAIBody) request() (r request) {
	for _, tool := range b.tools() {
		r.tools = append(r.tools, tool.Name)
	}
	for _, item := range b.Input {
		if strings.HasSuffix(item.Type, "call_output") {
			r.entries = append(r.entries, entry{roleResult, item.Output.String()})
		} else if item.Role != "" {
			r.entries = append(r.entries, entry{item.Role, item.Content.String()})
		}
	}
	return r
}

func (*openAIBody) call(r request, s step) (name string, input any) {
	switch {
	case s.plan != "":
		return "update_plan", object{"plan": []object{{"step": s.plan, "status": "pending"}}}
	case s.replaces != "":
		return "apply_patch", fmt.Sprintf("*** Begin Patch\n*** Update File: %s\n@@\n-%s\n+%s\n*** End Patch", s.write, s.replaces, s.content)
	case s.write != "":
		return "apply_patch", fmt.Sprintf("*** Begin Patch\n*** Add File: %s\n+%s\n*** End Patch", s.write, strings.TrimSpace(s.content))
	case s.run != "" && r.confined:
		return "exec_command", object{"cmd": s.run, "yield_time_ms": 30000}
	case s.run != "":
		return "exec_command", object{
			"cmd": s.run, "yield_time_ms": 30000, "sandbox_permissions": "require_escalated", "justification": "It needs the network.",
		}
	case s.ask != "":
		return "mcp__triggerd__ask", object{"question": s.ask}
	case s.describe != nil:
		return "mcp__triggerd__describe_change", s.describe
	}
	return "", nil
}

func (b *openAIBody) respond(r request, s step) (events []object, whole object) {
	id := "resp_" + rand.Text()
	events = []object{{"type": "response.created", "response": object{"id": id}}}
	var output []object
	if s.say != "" {
		text := []object{{"type": "output_text", "text": s.say}}
		output = append(output, object{"type": "message", "id": "msg_" + rand.Text(), "role": "assistant", "content": text})
	}
	if name, input := b.call(r, s); name != "" {
		script := fmt.Sprintf("// @exec: {\"yield_time_ms\": 3600000}\ntext(JSON.stringify(await tools.%s(%s)))", name, asJSON(input))
		call := object{"type": "custom_tool_call", "call_id": "call_" + rand.Text(), "name": "exec", "input": script}
		for _, tool := range b.tools() {
			if slices.Contains(tool.Tools, struct{ Name string }{"exec"}) {
				call["namespace"] = tool.Name
			}
		}
		output = append(output, call)
	}
	for _, item := range output {
		events = append(events, object{"type": "response.output_item.done", "item": item})
	}
	usage := object{"input_tokens": inputTokens, "output_tokens": outputTokens, "total_tokens": inputTokens + outputTokens}
	whole = object{"id": id, "output": output, "usage": usage}
	return append(events, object{"type": "response.completed", "response": whole}), whole
}

func (*openAIBody) limit() object {
	return object{"error": object{"type": "tokens", "code": "rate_limit_exceeded", "message": "Rate limit reached."}}
}

// googleBody is a request to generateContent, by Gemini CLI.
type googleBody struct {
	Tools []struct {
		FunctionDeclarations []struct{ Name string }
	}
	Contents []struct {
		Role  string
		Parts []struct {
			Text             string
			FunctionResponse *struct{ Response json.RawMessage }
		}
	}
	GenerationConfig struct{ ResponseMimeType string }
}

func (b *googleBody) request() (r request) {
	for _, tool := range b.Tools {
		for _, function := range tool.FunctionDeclarations {
			r.tools = append(r.tools, function.Name)
		}
	}
	for _, content := range b.Contents {
		for _, part := range content.Parts {
			if part.FunctionResponse != nil {
				r.entries = append(r.entries, entry{roleResult, string(part.FunctionResponse.Response)})
			} else if part.Text != "" {
				r.entries = append(r.entries, entry{content.Role, part.Text})
			}
		}
	}
	return r
}

func (*googleBody) call(s step) (name string, input object) {
	switch {
	case s.plan != "":
		return "write_todos", object{"todos": []object{{"description": s.plan, "status": "pending"}}}
	case s.replaces != "":
		return "replace", object{"file_path": s.write, "old_string": s.replaces, "new_string": s.content, "instruction": "Change it"}
	case s.write != "":
		return "write_file", object{"file_path": s.write, "content": s.content}
	case s.run != "":
		return "run_shell_command", object{"command": s.run}
	case s.ask != "":
		return "mcp_triggerd_ask", object{"question": s.ask}
	case s.describe != nil:
		return "mcp_triggerd_describe_change", s.describe
	}
	return "", nil
}

func (b *googleBody) respond(_ request, s step) (events []object, whole object) {
	if b.GenerationConfig.ResponseMimeType == "application/json" { // Gemini CLI asks which model to use, and who speaks next
		s = step{say: `{"complexity_reasoning": "-", "complexity_score": 1, "reasoning": "-", "model_choice": "flash", "next_speaker": "user"}`}
	}
	var parts []object
	if s.say != "" {
		parts = append(parts, object{"text": s.say})
	}
	if name, input := b.call(s); name != "" {
		parts = append(parts, object{"functionCall": object{"name": name, "args": input}, "thoughtSignature": "c2NyaXB0ZWQ="})
	}
	whole = object{
		"candidates":    []object{{"content": object{"role": "model", "parts": parts}, "finishReason": "STOP"}},
		"usageMetadata": object{"promptTokenCount": inputTokens, "candidatesTokenCount": outputTokens, "totalTokenCount": inputTokens + outputTokens},
	}
	return []object{whole}, whole
}

// limit is the error of a daily quota. Gemini CLI retries that of a minute's quota for several minutes.
func (*googleBody) limit() object {
	return object{"error": object{
		"code": 429, "status": "RESOURCE_EXHAUSTED", "message": "You exceeded your current quota.",
		"details": []object{{
			"@type":      "type.googleapis.com/google.rpc.QuotaFailure",
			"violations": []object{{"quotaId": "GenerateRequestsPerDayPerProjectPerModel"}},
		}},
	}}
}
