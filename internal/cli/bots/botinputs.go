package bots

import (
	"strings"

	"github.com/triggerd/triggerd/internal/cli/internal/output"
)

// setInputs replaces a bot's inputs by those of --input, such as "owner:person?=Assign to". The server checks them.
func setInputs(body output.Item, flags []string) {
	if len(flags) == 0 {
		return
	}
	inputs := []output.Item{}
	for _, flag := range flags {
		if flag == "" {
			continue
		}
		declaration, title, _ := strings.Cut(flag, "=")
		declaration, optional := strings.CutSuffix(strings.TrimSpace(declaration), "?")
		name, inputType, _ := strings.Cut(declaration, ":")
		input := output.Item{"name": name}
		output.Given(input, "type", inputType, inputType != "")
		output.Given(input, "title", title, title != "")
		output.Given(input, "optional", true, optional)
		inputs = append(inputs, input)
	}
	body["inputs"] = inputs
}
