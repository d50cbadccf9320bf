// weir completion: shell scripts that call `weir __complete` (command/complete.h).
#include <cstdio>

#include "weir/cli/any_command.h"

namespace weir::cli {
namespace {

constexpr std::string_view kCompletionPage = R"(weir completion: print a shell completion script

usage: weir completion bash|zsh|fish

Completes commands, options and their values. Topic, group, broker and configuration names are fetched from the
cluster given by --bootstrap-server on the command line (default localhost:9092), with a timeout of 500 ms.

examples
  source <(weir completion bash)                              # add to ~/.bashrc to make it permanent
  weir completion zsh > "${fpath[1]}/_weir"
  weir completion fish > ~/.config/fish/completions/weir.fish
)";

// `weir __complete` prints one candidate per line. A line that starts with ':' is a directive for the shell.
constexpr std::string_view kBash = R"SH(# bash completion for weir:  source <(weir completion bash)
_weir() {
  local line cut=''
  COMPREPLY=()
  # bash splits words at '=' and ':', so pass the whole line.
  local typed="${COMP_LINE:0:COMP_POINT}" last
  last="${typed##*[[:space:]]}"
  local current="${COMP_WORDS[COMP_CWORD]}"
  [[ "$current" == [=:] ]] && current=''
  cut="${last%"$current"}"
  while IFS= read -r line; do
    case "$line" in
      :files) compopt -o default 2>/dev/null ;;
      :nospace) compopt -o nospace 2>/dev/null ;;
      *) COMPREPLY+=("${line#"$cut"}") ;;
    esac
  done < <("${COMP_WORDS[0]}" __complete --line "$typed" 2>/dev/null)
}
complete -F _weir weir
)SH";

constexpr std::string_view kZsh = R"SH(#compdef weir
# zsh completion for weir:  source <(weir completion zsh), or as a file _weir in a directory of $fpath
_weir() {
  local line
  local -a found suffix
  for line in "${(@f)$("${words[1]}" __complete "${(@)words[2,CURRENT]}" 2>/dev/null)}"; do
    case "$line" in
      '') ;;
      :files) _files ;;
      :nospace) suffix=(-S '') ;;
      *) found+=("$line") ;;
    esac
  done
  (( ${#found} )) && compadd "${suffix[@]}" -- "${found[@]}"
}
if [ "${funcstack[1]}" = "_weir" ]; then
  _weir "$@"
else
  compdef _weir weir
fi
)SH";

constexpr std::string_view kFish = R"SH(# fish completion for weir:  weir completion fish | source
function __weir_complete
    set -l words (commandline -opc)
    set -l current (commandline -ct)
    for line in (command $words[1] __complete $words[2..-1] "$current" 2>/dev/null)
        switch $line
            case ':files'
                __fish_complete_path "$current"
            case ':*'
            case '*'
                echo $line
        end
    end
end
complete -c weir -f -a '(__weir_complete)'
)SH";

int print_script(std::string_view shell) {
  const std::string_view script = shell == "bash" ? kBash : shell == "zsh" ? kZsh : kFish;
  std::fwrite(script.data(), 1, script.size(), stdout);
  return kDone;
}

void declare_completion(OptionList& options, std::string& shell) {
  options.one_of("shell", shell, {"bash", "zsh", "fish"}).required();
}

}  // namespace

extern constinit const Command kCompletionCommand{"completion", kCompletionPage,
                                                  &command::action<declare_completion, print_script>};

}  // namespace weir::cli
