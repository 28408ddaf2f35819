package agent

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"

	"github.com/coder/acp-go-sdk"
)

// selectVertex makes Gemini CLI in the sandbox follow its switch, which it ignores with ACP. It saves that choice in
// the bot's home. An earlier choice there stays, because another would delete its login.
func (c *conversation) selectVertex(ctx context.Context, p *process) error {
	isGemini := c.program.install == programs["gemini"].install
	if !isGemini || !c.params.Sandboxed || !variablesOf(c.params.Settings.Env).isOn("GOOGLE_GENAI_USE_VERTEXAI") {
		return nil
	}
	var settings struct {
		Security struct{ Auth struct{ SelectedType string } }
	}
	text, _ := standardJSON(readSettings(filepath.Join(c.params.Settings.Home, ".gemini", "settings.json")))
	if json.Unmarshal(text, &settings) == nil && settings.Security.Auth.SelectedType != "" {
		return nil
	}
	request := acp.AuthenticateRequest{MethodId: "vertex-ai"}
	if _, err := callWithin[json.RawMessage](ctx, p, c.timeouts.setup, acp.AgentMethodAuthenticate, request); err != nil {
		return fmt.Errorf("select Vertex AI: %w", c.blame(err))
	}
	return nil
}
