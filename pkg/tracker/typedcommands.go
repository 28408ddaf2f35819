package tracker

import (
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

// typedCommandsMax limits the commands of one comment, because each has a copy of its text.
const typedCommandsMax = 20

var (
	// commandLine matches a line that starts with a command, also after mentions or with emphasis. Its group is the
	// line from the command on. Four spaces would make it code.
	commandLine = lazyregexp.MustCompile(`^ {0,3}\p{Cf}*(?:@[\pL\pN][\pL\pN_./\[\]-]*[,:]?[\t\p{Zs}]+)*(\**/[\pL\pN][\pL\pM\pN_-]*[:,.!?*]*(?:$|[\s\p{Zs}].*))`)
	// enclosure matches what begins or ends code or a quotation within a line.
	enclosure = lazyregexp.MustCompile("(?i)`+|</?(?:pre|code|blockquote)(?:>|\\s|$)")
)

// TypedCommands returns the commands of a person's comment, each name once: TypedCommand, and those that start a
// later line or follow a mention, outside quotations and code. Each has the whole typed text around it. /triggerd
// counts only at the start of a comment, and is then its only command.
func TypedCommands(comment string) (commands []Command) {
	first := TypedCommand(comment)
	if first.Name != "" {
		commands = append(commands, first)
	}
	if first.Name == ownCommand {
		return commands
	}
	lines, _ := typedLines(comment)
	markEnclosed(lines)
	for i, line := range lines {
		m := commandLine.FindStringSubmatch(line.text)
		if line.code || m == nil || len(commands) == typedCommandsMax {
			continue
		}
		command := ParseCommand(formattedCommand.ReplaceAllString(m[1], "$1$2"))
		repeated := slices.ContainsFunc(commands, func(c Command) bool { return c.Name == command.Name })
		if command.Name == "" || command.Name == ownCommand || repeated {
			continue
		}
		command.Text = joinLines(slices.Concat(lines[:i], []commentLine{{text: command.Text}}, lines[i+1:]))
		commands = append(commands, command)
	}
	return commands
}

// CommandLine returns the rest of the line on which one of a comment's TypedCommands stands.
func CommandLine(comment, name string) string {
	parse := func(line string) Command { return ParseCommand(formattedCommand.ReplaceAllString(line, "$1$2")) }
	first, _, _ := strings.Cut(trimInvisible(Typed(comment)), "\n")
	if command := parse(first); command.Name == name {
		return command.Text
	}
	lines, _ := typedLines(comment)
	markEnclosed(lines)
	for _, line := range lines {
		m := commandLine.FindStringSubmatch(line.text)
		if line.code || m == nil {
			continue
		}
		if command := parse(m[1]); command.Name == name {
			return command.Text
		}
	}
	return ""
}

// markEnclosed marks as code the lines that begin inside a code span, or inside HTML for code or a quotation.
func markEnclosed(lines []commentLine) {
	var elements, spanLine int
	var span string // the backticks that have opened it
	for i, line := range lines {
		if line.code || line.blank() {
			span = ""
			continue
		}
		lines[i].code = elements > 0
		for _, mark := range enclosure.FindAllString(line.text, -1) {
			switch {
			case mark == span:
				span = ""
				for j := spanLine + 1; j <= i; j++ {
					lines[j].code = true
				}
			case span != "":
			case mark[0] == '`':
				span = mark
				spanLine = i
			case mark[1] == '/':
				elements = max(0, elements-1)
			default:
				elements++
			}
		}
	}
}
