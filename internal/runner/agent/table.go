package agent

import (
	"path"
	"slices"
	"strings"

	"github.com/coder/acp-go-sdk"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// Names are the agents that are known by name.
var Names = []string{"claude", "codex", "gemini", "opencode"}

// program is how to run one agent.
type program struct {
	command string
	// mode and env make the agent ask for permission.
	mode acp.SessionModeId
	env  []string
	// install and login are commands for its user.
	install, login string
	// notice matches the beginning of the agent's own message about a limit or an overload.
	notice  *lazyregexp.Regexp
	sandbox needs
	// hidesExit is set if it reports every command as completed, without its exit status.
	hidesExit bool
	// isOpencode is set for the agent that needs configureOpencode.
	isOpencode bool
}

var programs = map[string]program{
	"claude": {
		command: "claude-agent-acp",
		mode:    "default",
		install: "npm install --global @agentclientprotocol/claude-agent-acp",
		login:   "claude auth login",
		sandbox: claudeNeeds,
		notice: notice(
			`You['’]ve (hit|reached) your [\w -]{0,30}limit($|[.!]| [·∙])`, `(You['’]re|Your org is) out of (extra )?usage`,
			`Claude (AI )?usage limit reached`, `(5-hour|Weekly|Session) limit reached [·∙]`,
			`API Error: (Repeated |Request rejected \()?(429|5\d\d|Rate limit|Overloaded)`,
		),
	},
	"codex": {
		command: "codex-acp",
		mode:    "workspace-write",
		install: "npm install --global @agentclientprotocol/codex-acp",
		login:   "codex login",
		sandbox: codexNeeds,
		notice: notice(
			`You['’]ve hit your usage limit($|\.| for )`, `Quota exceeded\. Check your plan`, `rate limit exceeded: `,
			`(exceeded retry limit, last status:|unexpected status) (429|5\d\d)`, `stream disconnected before completion`,
			`Selected model is at capacity`, `We['’]re currently experiencing high demand`,
		),
	},
	"gemini": {
		command: "gemini --acp",
		mode:    "default",
		env:     []string{"GEMINI_CLI_TRUST_WORKSPACE=true"},
		install: "npm install --global @google/gemini-cli",
		login:   "gemini",
		sandbox: geminiNeeds,
		notice:  notice(`You have exhausted your (daily quota|capacity) on this model`, `Rate limit exceeded\. Try again later`),

		hidesExit: true,
	},
	"opencode": {
		command: "opencode acp",
		// Its subagents (task) are denied: it does not pass their requests on, so they would wait forever.
		env: []string{`OPENCODE_PERMISSION={"*":"ask","bash":"ask","edit":"ask","read":"allow","glob":"allow","grep":"allow",` +
			`"list":"allow","todowrite":"allow","skill":"allow","question":"deny","task":"deny"}`},
		install: "npm install --global opencode-ai",
		login:   "opencode auth login",
		sandbox: opencodeNeeds,

		isOpencode: true,
	},
}

func notice(patterns ...string) *lazyregexp.Regexp {
	return lazyregexp.MustCompile(`^(` + strings.Join(patterns, "|") + `)`)
}

// noticeMaxBytes is the length of the longest notice. A longer message is the model's.
const noticeMaxBytes = 600

// isNotice reports whether a message is an agent's notice of a limit. A command line may start any of them.
func isNotice(message string) bool {
	return len(message) <= noticeMaxBytes && slices.ContainsFunc(Names, func(name string) bool {
		return programs[name].notice != nil && programs[name].notice.MatchString(message)
	})
}

// programOf returns the program for a name or a command line. A line that contains the command of a known
// agent, such as behind a sandbox's, gets that agent's settings.
func programOf(line string) program {
	if p, ok := programs[line]; ok {
		return p
	}
	var words []string
	for word := range strings.FieldsSeq(line) {
		name, _, _ := strings.Cut(path.Base(strings.Trim(word, `'"`)), "@") // npx takes a version
		words = append(words, strings.TrimSuffix(strings.TrimSuffix(name, "-cli"), "-ai"))
	}
	for _, name := range Names {
		p := programs[name]
		if !slices.ContainsFunc(strings.Fields(p.command), func(word string) bool { return !slices.Contains(words, word) }) {
			p.command = line
			return p
		}
	}
	return program{command: line}
}
