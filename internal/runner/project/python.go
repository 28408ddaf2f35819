package project

import (
	"cmp"
	"context"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

var (
	requirementFiles = []string{"requirements.txt", "requirements-dev.txt", "requirements-test.txt", "dev-requirements.txt", "test-requirements.txt"}
	pythonFiles      = append([]string{"pyproject.toml", "setup.py", "setup.cfg", "pytest.ini", "tox.ini"}, requirementFiles...)

	indexOption = lazyregexp.MustCompile(`(?m)^(?:-i|-f|--index-url|--extra-index-url|--find-links)[ =]+(\S+)`)
)

// pipDefaults prints the URLs of pip's own index and of its files.
const pipDefaults = `from pip._internal.models.index import PyPI as i; print(i.simple_url, "https://" + i.file_storage_domain)`

func (s *survey) pythonManager() string {
	switch {
	case s.has("uv.lock"):
		return "uv"
	case s.has("poetry.lock") || s.pyproject().Tool.Poetry != nil:
		return "poetry"
	}
	return "pip"
}

func (s *survey) pythonCommands() (c commands) {
	p := s.pyproject()
	tests := s.pythonTests()
	installed := p.installed()
	var run string
	switch s.pythonManager() {
	case "uv":
		c.setup = "uv sync" + repeated("--extra", p.extras()) + repeated("--group", p.groups())
		if p.Tool.UV.Workspace != nil {
			c.setup += " --all-packages"
		}
		run = "uv run "
	case "poetry":
		c.setup = "poetry install" + repeated("--extras", p.extras())
		run = "poetry run "
	default:
		c.setup = chain("python3 -m venv .venv", "echo '*' > .venv/.gitignore", s.pipInstall(p, tests == "pytest"))
		installed = append(installed, requirementName.FindAllString(s.read(requirementFiles...), -1)...)
		s.activate = ". .venv/bin/activate"
		s.provided = append([]string{"python", "pip", tests}, installed...)
	}
	for _, linter := range s.pythonLinters(p, installed) {
		c.lint = chain(c.lint, run+linter)
	}
	if tests != "" {
		c.test = run + "python -m " + tests
	}
	return c
}

// repeated returns the words that give a flag each of the values.
func repeated(flag string, values []string) string {
	return strings.Join(append([]string{""}, values...), " "+flag+" ")
}

// pipInstall returns the command that installs what the tests need; "" if that is nothing.
func (s *survey) pipInstall(p pyproject, pytest bool) string {
	const install = ".venv/bin/pip install "
	var args []string
	for _, name := range requirementFiles {
		if s.has(name) {
			args = append(args, "-r", name)
		}
	}
	if extra := strings.Join(p.extras(), ","); extra != "" {
		args = append(args, "-e", "'.["+extra+"]'")
	} else if s.has("setup.py") || p.Project != nil || p.BuildSystem != nil {
		args = append(args, "-e", ".")
	}
	if pytest {
		args = append(args, "pytest")
	}
	if groups := repeated("--group", p.groups()); groups != "" {
		return chain(install+"'pip>=25.1'", install+strings.Join(args, " ")+groups)
	}
	if args == nil {
		return ""
	}
	return install + strings.Join(args, " ")
}

// pythonTests returns the module that runs the tests, with its arguments; "" if there are none.
func (s *survey) pythonTests() string {
	if s.has("pytest.ini", "conftest.py", "tests/conftest.py") || strings.Contains(s.read(pythonFiles...), "pytest") {
		return "pytest"
	}
	for _, dir := range []string{"tests", "test", ".", "tests/*", "*/tests"} {
		files, _ := fs.Glob(os.DirFS(s.dir), path.Join(dir, "test*.py"))
		switch text := s.read(files...); {
		case files == nil:
		case strings.Contains(text, "pytest"), !strings.Contains(text, "TestCase"), strings.Contains(dir, "*"):
			return "pytest" // unittest would miss some, and pass
		case dir == "." || s.has(dir+"/__init__.py"):
			return "unittest"
		default:
			return "unittest discover -s " + dir
		}
	}
	if s.find("test_*.py", "*_test.py") != nil {
		return "pytest"
	}
	return ""
}

func (s *survey) pythonRegistries(ctx context.Context) {
	python := "python3"
	defaults := s.ask(ctx, nil, python, "-c", pipDefaults)
	if defaults == "" { // Debian's Python may have pip only in virtual environments
		s.ask(ctx, nil, python, "-m", "venv", "environment")
		python = filepath.Join(s.scratch, "environment", "bin", "python")
		defaults = s.ask(ctx, nil, python, "-c", pipDefaults)
	}
	var index string
	switch s.pythonManager() {
	case "uv":
		index = cmp.Or(os.Getenv("UV_DEFAULT_INDEX"), os.Getenv("UV_INDEX_URL"))
		for _, name := range []string{"UV_DEFAULT_INDEX", "UV_INDEX_URL", "UV_INDEX", "UV_EXTRA_INDEX_URL"} {
			s.set(name, os.Getenv(name))
		}
		s.share(tomlURLs, ".config/uv/uv.toml")
	case "pip":
		index = s.passPipSettings(s.ask(ctx, nil, python, "-m", "pip", "config", "list"))
	}
	usesDefault := slices.ContainsFunc(s.Hosts, func(host string) bool { return strings.HasPrefix(defaults, "https://"+host+"/") })
	if index == "" || usesDefault {
		s.allow(defaults)
	}
	if defaults == "" {
		s.noteUnknown("pip")
	}
	s.allowFrom(captures(indexOption), requirementFiles...)
	s.allowFrom(tomlURLs, "uv.lock", "poetry.lock")
	s.noteNetrc()
}

// passPipSettings passes on what `pip config list` has printed about registries, and returns the user's index.
func (s *survey) passPipSettings(listed string) (index string) {
	settings := make(map[string]string)
	for line := range strings.Lines(listed) {
		key, quoted, _ := strings.Cut(strings.TrimSpace(line), "=")
		settings[key] = strings.TrimSpace(strings.ReplaceAll(strings.Trim(quoted, `'"`), `\n`, " "))
	}
	setting := func(key string) string {
		return cmp.Or(settings[":env:."+key], settings["install."+key], settings["global."+key])
	}
	for _, key := range []string{"index-url", "extra-index-url", "find-links", "no-index", "trusted-host", "cert"} {
		s.set("PIP_"+strings.ToUpper(strings.ReplaceAll(key, "-", "_")), setting(key))
		s.show(strings.Fields(setting(key))...)
	}
	return setting("index-url")
}
