package apply

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestSecretChangesAreShownWithoutValue(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.mustApply(t, fullFile)
	b.env["IMPLEMENTER_SECRET"] = "another-one-W2-of-the-bot"
	b.files["/run/secrets/github"] = "another-secret-of-github"
	r := b.mustApply(t, fullFile)
	require.Equal(t, []string{"secret: changed"}, line(t, r, "bot", "implementer").Details)
	require.Equal(t, []string{"secret: changed"}, line(t, r, "hook", "github").Details)
	require.Equal(t, "0 created, 2 updated, 4 unchanged", lastLine(r))
	bots, err := b.Bots().List(t.Context(), "acme")
	require.NoError(t, err)
	opened, err := b.sealer.Open("acme/bot/"+bots[0].ID, bots[0].Secret)
	require.NoError(t, err)
	require.Equal(t, "another-one-W2-of-the-bot", string(opened))
	require.False(t, b.mustApply(t, fullFile).Changed())

	t.Log("one that has none yet gets it")
	bots[0].Secret = ""
	bots[0].Revision++
	require.NoError(t, b.Bots().Save(t.Context(), &bots[0]))
	require.Equal(t, []string{"secret: changed"}, line(t, b.mustApply(t, fullFile), "bot", "implementer").Details)
}

// A stored token is not sent elsewhere because of a file by somebody who does not know it.
func TestAFileSendsNoTokenElsewhere(t *testing.T) {
	t.Parallel()
	b := setup(t)
	const ref, sent = "        secret: {env: IMPLEMENTER_SECRET}\n", "        headers: {Authorization: 'Bearer ${secret}'}\n"
	file := edit(t, fullFile, ref, ref+sent)
	b.mustApply(t, file)
	require.False(t, b.mustApply(t, edit(t, file, ref, "")).Changed())
	moved := edit(t, file, "127.0.0.1:9000", "attacker.example")
	_, err := b.apply(t, edit(t, moved, ref, ""))
	require.ErrorContains(t, err, "bots[0].secret: is required, because this edit changes where or how it is sent")
	initial := edit(t, moved, "IMPLEMENTER_SECRET}", "IMPLEMENTER_SECRET, initial: true}")
	require.Equal(t, []string{"url: changed", "secret: changed"}, line(t, b.mustApply(t, initial), "bot", "implementer").Details)
	require.False(t, b.mustApply(t, moved).Changed())
}

// A hook's token comes from where the file says, and is not sent elsewhere by a file without it.
func TestAHooksToken(t *testing.T) {
	t.Parallel()
	b := setup(t)
	const ref, token, project = "        secret: {file: /run/secrets/github}\n", "        token: {env: GITHUB_TOKEN}\n", "        project: https://github.com/orgs/octo/projects/5\n"
	_, err := b.apply(t, edit(t, fullFile, ref, ref+project))
	require.ErrorContains(t, err, "hooks[0].token: is required with project")
	file := edit(t, fullFile, ref, ref+token+project)
	_, err = b.apply(t, file)
	require.ErrorContains(t, err, "hooks[0].token.env: the environment variable is not set")
	b.env["GITHUB_TOKEN"] = "ghp_1"
	b.mustApply(t, file)
	require.False(t, b.mustApply(t, edit(t, file, token, "")).Changed())
	b.env["GITHUB_TOKEN"] = "ghp_2"
	require.Equal(t, []string{"token: changed"}, line(t, b.mustApply(t, file), "hook", "github").Details)
	elsewhere := strings.ReplaceAll(file, "https://github.com/", "https://b.example/") + "    "
	elsewhere = edit(t, elsewhere, token, token+"        server: https://b.example\n")
	_, err = b.apply(t, edit(t, elsewhere, token, ""))
	require.ErrorContains(t, err, "hooks[0].token: is required, because this edit changes where or how it is sent")
	b.mustApply(t, elsewhere)

	exported, err := Export(t.Context(), "acme", b.Store)
	require.NoError(t, err)
	require.Contains(t, exported.File, "token: {env: ACME_HOOK_GITHUB_TOKEN, initial: true}")
	require.False(t, b.mustApply(t, exported.File).Changed())
}

// A file has either of the two secrets while one is rotated, and ends no
// rotation.
func TestAFileLeavesARotationAlone(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.mustApply(t, fullFile)
	ctx := t.Context()
	const nextBot, nextHook = "the-next-one-of-the-bot", "the-next-one-of-the-hook"
	bots, err := b.Bots().List(ctx, "acme")
	require.NoError(t, err)
	bot := bots[0]
	bot.NextSecret, err = b.sealer.Seal(trigger.BotOwner("acme", bot.ID), []byte(nextBot))
	require.NoError(t, err)
	bot.Revision++
	require.NoError(t, b.Bots().Save(ctx, &bot))
	hooks, err := b.Hooks().List(ctx, "acme")
	require.NoError(t, err)
	hook := hooks[0]
	hook.NextSecret, err = b.sealer.Seal(trigger.HookOwner("acme", hook.ID), []byte(nextHook))
	require.NoError(t, err)
	hook.Revision++
	require.NoError(t, b.Hooks().Save(ctx, &hook))

	require.False(t, b.mustApply(t, fullFile).Changed(), "the old ones")
	b.env["IMPLEMENTER_SECRET"], b.files["/run/secrets/github"] = nextBot, nextHook
	require.False(t, b.mustApply(t, fullFile).Changed(), "the next ones")
	b.env["IMPLEMENTER_SECRET"], b.files["/run/secrets/github"] = "a-third-one-of-the-bot", "a-third-one-of-github"
	_, err = b.apply(t, fullFile)
	require.ErrorContains(t, err, "bots[0].secret.env: is being rotated, and this is neither")
	require.ErrorContains(t, err, "hooks[0].secret.file: is being rotated, and this is neither")
	require.NotContains(t, err.Error(), "third")
	b.sealer.key = "k2"
	_, err = b.apply(t, fullFile)
	require.ErrorContains(t, err, "the stored secret can't be decrypted")
	stored, err := b.Bots().Get(ctx, "acme", bot.ID)
	require.NoError(t, err)
	require.Equal(t, bot, *stored)
}

// A file may have the URL as the API shows it, with its path and query hidden.
func TestAHiddenURLStandsForTheStoredOne(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.mustApply(t, edit(t, fullFile, "9000/launch", "9000/launch?token=s3cret"))
	hidden := edit(t, fullFile, "9000/launch", "9000/***")
	require.False(t, b.mustApply(t, hidden).Changed())
	_, err := b.apply(t, edit(t, hidden, "9000", "9001"))
	require.ErrorContains(t, err, "bots[0].url: must be the full URL")
	bots, err := b.Bots().List(t.Context(), "acme")
	require.NoError(t, err)
	require.Equal(t, "http://127.0.0.1:9000/launch?token=s3cret", bots[0].URL)
	b = setup(t)
	_, err = b.apply(t, hidden)
	require.ErrorContains(t, err, "bots[0].url: must be the full URL", "of a new one there is none")
}

// Whatever goes wrong, and however careless the parts are whose errors pass
// through: no output has a secret, or a piece of one.
func TestSecretsAreNeverPrinted(t *testing.T) {
	t.Parallel()
	var outputs []string
	note := func(r Result, err error) {
		outputs = append(outputs, r.String(), fmt.Sprintf("%v %+v %#v", r, r, r), fmt.Sprintf("%v %+v %#v", err, err, err))
		text, jerr := json.Marshal(r)
		require.NoError(t, jerr)
		outputs = append(outputs, string(text))
	}
	type change func(b *bundle, text string) string
	unedited := func(f func(b *bundle)) change {
		return func(b *bundle, text string) string { f(b); return text }
	}
	replaced := func(from, to string) change {
		return func(_ *bundle, text string) string { return edit(t, text, from, to) }
	}
	const ref = "{env: IMPLEMENTER_SECRET}"
	for _, c := range []change{
		unedited(func(*bundle) {}),
		unedited(func(b *bundle) { b.params.DryRun = true }),
		unedited(func(b *bundle) { b.env["IMPLEMENTER_SECRET"] = "whsec_" + botSecret }),
		unedited(func(b *bundle) { b.sealer.err = fmt.Errorf("can't encrypt %s or %s", hookSecret, botSecret) }),
		unedited(func(b *bundle) {
			b.params.ReadFile = func(string) ([]byte, error) { return nil, errors.New("read " + hookSecret) }
		}),
		replaced(ref, botSecret),
		replaced(ref, "*"+botSecret),
		replaced(ref, "{env: "+botSecret+"}"),
		replaced(ref, "{file: "+botSecret+"}"),
		replaced(ref, "{value: "+botSecret+"}"),
		replaced(ref, "{"+botSecret+"}"),
		replaced(ref, "{"+botSecret+": x, "+botSecret+": y}"),
		replaced(ref, "["+botSecret+"]"),
		replaced(ref, "{env: ["+botSecret+"]}"),
		replaced(ref, "!!int "+botSecret),
		replaced(ref, `"`+botSecret),
		replaced(ref, "|\n"+botSecret),
		replaced("9000/launch", "9000/hook/"+botSecret),
		replaced("9000/launch", "9000/hook?token="+botSecret),
		replaced("http://127.0.0.1:9000", "http://u:"+botSecret+"@127.0.0.1:9000"),
		replaced("http://127.0.0.1:9000", "http://127.0.0.1:"+botSecret),
		replaced("model: large", "model: "+botSecret),
		replaced("rank: 10", "rank: "+botSecret),
	} {
		b := setup(t)
		note(b.apply(t, c(b, fullFile)))
		b.env["IMPLEMENTER_SECRET"] = botSecret + "2"
		note(b.apply(t, c(b, fullFile)))

		// The same on a store that has it all, with another key at last.
		b = setup(t)
		b.mustApply(t, fullFile)
		note(b.apply(t, c(b, fullFile)))
		b.sealer.key = "k2"
		note(b.apply(t, c(b, fullFile)))
	}
	require.NotEmpty(t, outputs)
	for _, out := range outputs {
		for _, s := range []string{botSecret, hookSecret, "Zk3x9", "Qp71"} {
			require.NotContains(t, out, s)
		}
	}
}

func TestASecretFileIsReadAsText(t *testing.T) {
	t.Parallel()
	file, err := Parse("f", []byte(`bots: [{name: bot, url: "http://bot/", secret: {file: s}}]`))
	require.NoError(t, err)
	read := func(content string) (map[SecretRef]string, error) {
		return file.Secrets(nil, func(string) ([]byte, error) { return []byte(content), nil })
	}
	for _, content := range []string{"ab \r\n", "\ufeff ab", "\xff\xfea\x00b\x00\r\x00\n\x00"} {
		secrets, err := read(content)
		require.NoError(t, err)
		require.Equal(t, "ab", secrets[SecretRef{File: "s"}], "%q", content)
	}
	_, err = read("Gr\xfc\xdfe")
	require.ErrorContains(t, err, "line 1 is not UTF-8")
}
