package agent

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/coder/acp-go-sdk"

	"github.com/triggerd/triggerd/internal/runner/job"
)

// methodSetModel selects a model of an agent that has no config options, such as Gemini CLI.
const methodSetModel = "session/set_model"

// opened is the response to session/new, session/load and session/resume. The SDK's types lack the list of models.
type opened struct {
	SessionID     acp.SessionId
	ConfigOptions []configOption
	Modes         struct{ AvailableModes []choice }
	Models        struct {
		AvailableModels []choice
		CurrentModelID  string
	}
}

type configOption struct {
	ID, Category string
	CurrentValue json.RawMessage // a text, or a boolean
	Options      []choice
}

// choice is a value of a config option, a group of such values, a mode or a model.
type choice struct {
	Value, ID, ModelID, Name, Description string
	Options                               []choice
}

func (c choice) id() string { return cmp.Or(c.Value, c.ID, c.ModelID) }

// selection has the parameters of the three methods that select a mode or a model.
type selection struct {
	SessionID acp.SessionId `json:"sessionId"`
	ConfigID  string        `json:"configId,omitempty"`
	Value     string        `json:"value,omitempty"`
	ModeID    string        `json:"modeId,omitempty"`
	ModelID   string        `json:"modelId,omitempty"`
}

// option returns the id and the values of the config option of a category or, if there is none, "" and others.
func (o *opened) option(category string, others []choice) (id string, choices []choice) {
	i := slices.IndexFunc(o.ConfigOptions, func(c configOption) bool { return cmp.Or(c.Category, c.ID) == category })
	if i < 0 {
		return "", others
	}
	for _, c := range o.ConfigOptions[i].Options {
		if choices = append(choices, c.Options...); c.id() != "" {
			choices = append(choices, c)
		}
	}
	return o.ConfigOptions[i].ID, choices
}

// model returns the model that the agent has chosen by itself; "" if it does not say.
func (o *opened) model() string {
	model := o.Models.CurrentModelID
	for _, option := range o.ConfigOptions {
		if cmp.Or(option.Category, option.ID) == "model" {
			_ = json.Unmarshal(option.CurrentValue, &model)
		}
	}
	return model
}

// choose sets a config option or, if the agent has none for the purpose, calls an older method.
func (c *conversation) choose(ctx context.Context, p *process, option, olderMethod string, s selection) error {
	method := olderMethod
	if option != "" {
		method = acp.AgentMethodSessionSetConfigOption
		s = selection{ConfigID: option, Value: s.ModeID + s.ModelID}
	}
	s.SessionID = c.session().ID
	_, err := callWithin[json.RawMessage](ctx, p, c.timeouts.setup, method, s)
	return err
}

// setMode puts a known agent into the mode in which the runner decides its requests.
func (c *conversation) setMode(ctx context.Context, p *process, session *opened) error {
	mode := string(c.program.mode)
	option, modes := session.option("mode", session.Modes.AvailableModes)
	offered := slices.ContainsFunc(modes, func(m choice) bool { return m.id() == mode })
	onlyResembles := !offered && !slices.Contains(Names, c.params.Agent)
	if mode == "" || onlyResembles {
		return nil
	}
	if err := c.choose(ctx, p, option, acp.AgentMethodSessionSetMode, selection{ModeID: mode}); err != nil {
		return fmt.Errorf("set the mode %q, which decides when the agent asks for permission: %w. %s", mode, err, c.fix())
	}
	return nil
}

// chosenModel returns the model that every conversation gets; "" if the agent decides.
func (a *Agent) chosenModel() string { return cmp.Or(a.params.Model, a.configuredModel) }

// DescribeModel returns sentences about the model that Check or Rehearse has found in a job.
func (a *Agent) DescribeModel(j *job.Job) string {
	const choose = " To choose one, pass --model, or set `model` in the runner's file."
	switch {
	case a.chosenModel() != "":
		return "The agent's model is " + cmp.Or(j.Model, a.chosenModel()) + "."
	case j.Model == "":
		return "The agent has not named its model, which its own settings decide."
	case a.params.Sandboxed:
		return "The agent's model is " + j.Model + ", its default in the sandbox, which hides your own settings." + choose
	}
	return "The agent's model is " + j.Model + ", from its own settings or defaults."
}

// noteModel records a conversation's model. Outside a run it adds the description, because an id may be just "default".
func (c *conversation) noteModel(models []choice, id string) {
	c.job.Model = id
	i := slices.IndexFunc(models, func(model choice) bool { return model.id() == id && model.Description != "" })
	if i >= 0 && c.job.ReportURL() == "" {
		c.job.Model += " (" + strings.TrimSuffix(models[i].Description, ".") + ")"
	}
}

// setModel selects the chosen model, or the one with which the trigger overrides --model.
func (c *conversation) setModel(ctx context.Context, p *process, session *opened) error {
	option, models := session.option("model", session.Models.AvailableModels)
	field := "--model"
	name := c.chosenModel()
	if c.program.isOpencode {
		var err error
		if name, err = c.opencodeChoice(session.model()); err != nil {
			return err
		}
	}
	switch override := strings.TrimSpace(c.job.Run.Args["model"]); {
	case name == "":
		c.noteModel(models, session.model())
		return nil
	case c.configuredModel != "":
		field = "the model in opencode's settings"
	case override != "" && !c.isProbe: // one trigger's model must not pause the other triggers
		field = "the trigger's args.model"
		name = override
	}
	id, err := findModel(models, name)
	if c.program.isOpencode {
		err = c.checkOpencodeModel(session, err)
	}
	if err == nil {
		err = c.choose(ctx, p, option, methodSetModel, selection{ModelID: id})
	}
	if err != nil {
		return fmt.Errorf("%s: %w", field, c.blame(err))
	}
	c.noteModel(models, id)
	return nil
}

// findModel returns the id of the model that has an id or a name, in any case.
func findModel(models []choice, name string) (string, error) {
	var ids []string
	var named string
	for _, model := range models {
		if strings.EqualFold(model.id(), name) {
			return model.id(), nil
		}
		if strings.EqualFold(model.Name, name) {
			named = cmp.Or(named, model.id())
		}
		ids = append(ids, model.id())
	}
	switch {
	case named != "":
		return named, nil
	case len(ids) == 0:
		return "", fmt.Errorf("the agent offers no choice of models, so select %q in its own settings", name)
	}
	return "", fmt.Errorf("the agent has no model %q. Its models are: %s", name, strings.Join(ids, ", "))
}

// usedModels returns the models that have worked in a turn. Before it, Claude Code and Gemini say only "default" or "auto".
func usedModels(meta acp.Meta) string {
	var quota struct {
		Usage []struct{ Model string } `json:"model_usage"`
	}
	_ = json.Unmarshal(meta["quota"], &quota)
	var models []string
	for _, usage := range quota.Usage {
		models = append(models, usage.Model)
	}
	return strings.Join(models, ", ")
}
