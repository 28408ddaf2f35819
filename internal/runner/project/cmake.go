package project

import (
	"context"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
)

const (
	cmakeFile = "CMakeLists.txt"
	// cmakeBuildDir is not "build", which some projects track.
	cmakeBuildDir = "build-check"
)

var (
	cmakeCommand = lazyregexp.MustCompile(`(?m)^\s*(\w+)\s*\(((?:"[^"]*"|[^")])*)\)`)
	cmakeOption  = lazyregexp.MustCompile(`(?im)^\s*(?:\w+_)?option\s*\(\s*(\w+)\s+"[^"]*"\s*([^\s)]*)`)
	cmakeTests   = lazyregexp.MustCompile(`(?im)^\s*(enable_testing\s*\(|include\s*\(\s*CTest\s*\))`)
	cmakeAddTest = lazyregexp.MustCompile(`(?i)^\s*(enable_testing|add_test|\w+_discover_tests|add_subdirectory\s*\(\s*"?tests?)\b`)
	cmakeSource  = lazyregexp.MustCompile(`(?m)^[^#\n]*\b(?:GIT_REPOSITORY|URL)\s+"?(https://[^\s")]+)`)
	testOption   = lazyregexp.MustCompile(`(?i)(^|BUILD_?|ENABLE_|WITH_|^[^_]+_)(UNIT_?)?TEST(S|ING)?$`)
	// specialOption matches options that turn tests off, or whose tests need other tools or much time.
	specialOption = lazyregexp.MustCompile(`(?i)(^|_)NO_|DISABLE|SKIP|WITHOUT|VALGRIND|MEMCHECK|SANIT|FUZZ|BENCH|PERF|COVERAGE|CUDA|GPU|MPI|PYTHON|EXAMPLE|INSTALL|PEDANTIC|MODULE`)
)

func (s *survey) cmakeCommands() commands {
	text := s.read(s.find(cmakeFile, "*.cmake")...)
	configure := append([]string{"cmake", "-S", ".", "-B", cmakeBuildDir}, cmakeTestFlags(s.read(cmakeFile), text)...)
	build := chain(strings.Join(configure, " "), "cmake --build "+cmakeBuildDir+" --parallel 4")
	c := commands{setup: chain("mkdir -p "+cmakeBuildDir, "echo '*' > "+cmakeBuildDir+"/.gitignore"), build: build}
	switch {
	case cmakeTests.MatchString(text):
		c.test = "ctest --test-dir " + cmakeBuildDir + " --output-on-failure --no-tests=error"
		c.complete = true
	case s.has("pyproject.toml", "setup.py", "package.json", "Cargo.toml", "go.mod"): // that tool drives CMake
		return commands{}
	}
	return c
}

// cmakeTestFlags returns the flags that turn on those options of the top file on which tests depend.
func cmakeTestFlags(top, all string) (flags []string) {
	guards := cmakeTestGuards(all)
	for _, match := range cmakeOption.FindAllStringSubmatch(top, -1) {
		name := match[1]
		isOff := slices.Contains([]string{"", "OFF", "NO", "FALSE", "0"}, strings.ToUpper(strings.Trim(match[2], `"`)))
		addsTests := testOption.MatchString(name) || slices.Contains(guards, name)
		if isOff && addsTests && !specialOption.MatchString(name) {
			addOnce(&flags, "-D"+name+"=ON")
		}
	}
	return flags
}

// cmakeTestGuards returns the terms of the conditions under which tests are added.
func cmakeTestGuards(text string) (guards []string) {
	var open [][]string
	for _, match := range cmakeCommand.FindAllStringSubmatch(text, -1) {
		switch name := strings.ToLower(match[1]); {
		case name == "if":
			open = append(open, strings.Split(strings.Trim(match[2], " ${}"), " AND "))
		case len(open) == 0:
		case name == "endif":
			open = open[:len(open)-1]
		case name == "else", name == "elseif":
			open[len(open)-1] = nil
		case cmakeAddTest.MatchString(match[0]):
			guards = append(guards, slices.Concat(open...)...)
		}
	}
	return guards
}

func (s *survey) cmakeRegistries(context.Context) {
	s.allowFrom(captures(cmakeSource), s.find(cmakeFile, "*.cmake")...)
}
