package acptest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// The files in an agent's directory. Each session has one too, with a byte for each turn.
const (
	scriptFile = "acptest-script.json"
	logFile    = "log.jsonl"
)

// A binary is the agent if it was started by a link beside a script.
func init() {
	path, _ := exec.LookPath(os.Args[0])
	raw, err := os.ReadFile(filepath.Join(filepath.Dir(path), scriptFile)) //nolint:gosec // beside the test's own link
	if err != nil {
		return
	}
	p := &program{dir: filepath.Dir(path), waiting: make(map[int]chan message), cancelled: make(chan struct{}, 1)}
	if os.Getenv("SANDBOX_PATH") != "" {
		p.dir = os.Getenv("HOME")
	}
	must(json.Unmarshal(raw, &p.Script))
	p.serve()
	os.Exit(0)
}

func must(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "acptest:", err)
		os.Exit(70)
	}
}

type object = map[string]any

// message has the fields of all messages from the client.
type message struct {
	ID     json.RawMessage
	Method string
	Params struct {
		SessionID, ModeID, Cwd   string
		ModelID, ConfigID, Value string
		Prompt                   []struct{ Text, MimeType, Data string }
		McpServers               []mcpServer
	}
	Result struct{ Outcome struct{ OptionID string } }
}

type mcpServer struct {
	Name, Command string
	Args          []string
	Env           []struct{ Name, Value string }
}

// program is one process of the agent. It has one session.
type program struct {
	Script
	dir       string
	cancelled chan struct{}

	session, cwd, mode string
	servers            []mcpServer

	mu      sync.Mutex
	lastID  int
	waiting map[int]chan message
}

func (p *program) serve() {
	for in := json.NewDecoder(os.Stdin); ; {
		var m message
		if in.Decode(&m) != nil {
			break
		}
		switch {
		case m.Method == "":
			id, _ := strconv.Atoi(string(m.ID))
			p.mu.Lock()
			if waiter := p.waiting[id]; waiter != nil {
				waiter <- m
			}
			p.mu.Unlock()
		case m.ID != nil:
			go func() {
				response := p.respond(m)
				response["id"] = m.ID
				p.send(response)
			}()
		case m.Method == "session/cancel":
			p.log(m.Method, m.Params.SessionID)
			if !p.IgnoresCancel && len(p.cancelled) == 0 {
				p.cancelled <- struct{}{}
			}
		}
	}
	if p.IgnoresCancel || p.Dialect == Gemini {
		time.Sleep(time.Hour)
	}
}

func (p *program) respond(m message) object {
	text := cmp.Or(m.Params.ModeID, m.Params.SessionID)
	if len(m.Params.Prompt) > 0 {
		text = m.Params.Prompt[0].Text
	}
	p.log(m.Method, text)
	for _, block := range m.Params.Prompt {
		if block.Data != "" {
			p.log("image", block.MimeType+" "+block.Data)
		}
	}
	if response := p.play(p.Before[m.Method]); response != nil {
		return response
	}
	switch m.Method {
	case "initialize":
		can := object{"loadSession": true, "promptCapabilities": object{"image": true}}
		if p.Dialect != Gemini {
			can["sessionCapabilities"] = object{"resume": object{}}
		}
		return object{"result": object{"protocolVersion": 1, "agentCapabilities": can, "authMethods": []object{}}}
	case "session/new", "session/load", "session/resume":
		return p.open(m)
	case "session/set_mode":
		return p.choose("mode", m.Params.ModeID)
	case "session/set_model":
		if p.Dialect == Gemini {
			return p.choose("model", m.Params.ModelID)
		}
	case "session/set_config_option":
		if p.Dialect != Gemini {
			return p.choose(m.Params.ConfigID, m.Params.Value)
		}
	case "session/prompt":
		return p.prompt(text)
	}
	return failure(-32601, "Method not found")
}

func failure(code int, text string) object {
	return object{"error": object{"code": code, "message": text}}
}

// open starts or continues a session, always in the default mode.
func (p *program) open(m message) object {
	p.session = m.Params.SessionID
	p.cwd = m.Params.Cwd
	p.servers = m.Params.McpServers
	result := object{}
	switch _, err := os.Stat(p.sessionFile()); {
	case !filepath.IsAbs(p.cwd):
		return failure(-32602, "cwd must be absolute")
	case m.Method == "session/new":
		p.session = fmt.Sprintf("s%d-%d", os.Getpid(), time.Now().UnixNano())
		result["sessionId"] = p.session
	case m.Method == "session/resume" && p.Dialect == Gemini:
		return failure(-32601, "Method not found")
	case err != nil || p.Forgets:
		return failure(-32002, "Resource not found")
	case m.Method == "session/load":
		p.update(object{"sessionUpdate": "tool_call", "toolCallId": "old", "title": "replayed call", "status": "completed"})
		p.say("replayed message")
	}
	if ids := modes[p.Dialect]; ids != nil {
		p.mode = ids[0]
		var available []object
		for _, id := range ids {
			available = append(available, object{"id": id, "name": id})
		}
		result["modes"] = object{"currentModeId": p.mode, "availableModes": available}
	}
	p.offer(result)
	if len(result) == 0 {
		return object{"result": nil}
	}
	return object{"result": result}
}

func (p *program) sessionFile() string { return filepath.Join(p.dir, "session-"+p.session) }

func (p *program) prompt(text string) object {
	appendTo(p.sessionFile(), nil)
	for i, turn := range slices.Backward(p.Turns) {
		if _, err := os.Stat(turn.While); turn.While != "" && err != nil {
			continue
		}
		if !strings.Contains(text, turn.When) || turn.Once && os.Mkdir(filepath.Join(p.dir, fmt.Sprint("played-", i)), 0o700) != nil {
			continue
		}
		if response := p.play(turn.Steps); response != nil {
			return response
		}
		break
	}
	appendTo(p.sessionFile(), []byte("."))
	turns, err := os.ReadFile(p.sessionFile())
	must(err)
	update := object{"sessionUpdate": "usage_update", "used": InputTokens, "size": 200000}
	if p.Dialect != Codex && p.Dialect != Gemini {
		update["cost"] = object{"amount": Cost * float64(len(turns)), "currency": "USD"}
	}
	p.update(update)
	usage := object{"inputTokens": InputTokens, "outputTokens": OutputTokens, "totalTokens": InputTokens + OutputTokens}
	return object{"result": object{"stopReason": "end_turn", "usage": usage}}
}

// play plays steps, and returns the response if one of them decides it.
func (p *program) play(steps []Step) object {
	var background sync.WaitGroup
	defer background.Wait()
	for _, step := range steps {
		switch {
		case step.Abandon:
			go p.callTool(step)
		case step.Background:
			background.Go(func() { p.callTool(step) })
		case step.Say != "":
			p.say(step.Say)
		case step.Shell != "":
			cmd := p.shell(step.Shell)
			cmd.Stdout = os.Stdout
			cmd.Stderr = os.Stderr
			_ = cmd.Run()
		case step.Update != "":
			for range max(1, step.Times) {
				p.update(json.RawMessage(step.Update))
			}
		case step.Hang:
			<-p.cancelled
			return object{"result": object{"stopReason": "cancelled"}}
		case step.Error != "":
			return failure(cmp.Or(step.Code, -32603), step.Error)
		case step.Stop != "":
			return object{"result": object{"stopReason": step.Stop, "usage": nil}}
		case step.Exit != 0:
			os.Exit(step.Exit) //nolint:gocritic // a crash waits for nothing
		case p.callTool(step):
		case p.Dialect == Codex:
			return object{"result": object{"stopReason": "cancelled"}}
		case p.Dialect == Opencode:
			return nil
		}
	}
	return nil
}

func (p *program) shell(command string) *exec.Cmd {
	cmd := exec.Command("sh", "-c", command) //nolint:gosec,noctx // the test's command, which the client has to end
	cmd.Dir = p.cwd
	return cmd
}

func (p *program) say(text string) {
	id := fmt.Sprint("message-", p.nextID())
	for chunk := range slices.Chunk([]rune(text), 16) {
		update := object{"sessionUpdate": "agent_message_chunk", "content": object{"type": "text", "text": string(chunk)}}
		if p.Dialect != Gemini {
			update["messageId"] = id
		}
		p.update(update)
	}
}

func (p *program) update(update any) {
	p.send(object{"method": "session/update", "params": object{"sessionId": p.session, "update": update}})
}

func (p *program) nextID() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lastID++
	return p.lastID
}

func (p *program) request(method string, params object) message {
	id := p.nextID()
	response := make(chan message, 1)
	p.mu.Lock()
	p.waiting[id] = response
	p.mu.Unlock()
	p.send(object{"id": id, "method": method, "params": params})
	return <-response
}

func (p *program) send(m object) {
	m["jsonrpc"] = "2.0"
	must(json.NewEncoder(os.Stdout).Encode(m))
}

func (p *program) log(kind, text string) {
	line, err := json.Marshal(Event{Kind: kind, Text: text, At: time.Now()})
	must(err)
	appendTo(filepath.Join(p.dir, logFile), append(line, '\n'))
}

func appendTo(path string, data []byte) {
	file, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	must(err)
	_, err = file.Write(data)
	must(cmp.Or(err, file.Close()))
}
