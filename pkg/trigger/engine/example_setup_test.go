package engine_test

import (
	"context"
	"log"
	"os"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/pkg/seal"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// startWithRules applies a triggers.yaml to the tenant home, and starts an engine.
func startWithRules(ctx context.Context, rules string, p engine.Params) *engine.Engine {
	sealer, err := seal.New(seal.NewKey()) // keep the key if your bots have secrets
	exitOn(err)
	file, err := apply.ParseWithGoBots("triggers.yaml", []byte(rules))
	exitOn(err)
	_, err = apply.Apply(ctx, file, apply.Params{Store: p.Store, Sealer: sealer, Clock: p.Store, Getenv: os.LookupEnv, ReadFile: os.ReadFile})
	exitOn(err)

	p.Name = "replica-1"
	p.Sealer = sealer
	p.Logger = zerolog.New(os.Stderr).Level(zerolog.WarnLevel)
	e := engine.New(p)
	exitOn(e.Start(ctx))
	return e
}

// goBot turns a function into a trigger.Launcher.
type goBot func(trigger.LaunchRequest) error

func (bot goBot) Launch(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	return trigger.Launched{}, bot(r)
}

func exitOn(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
