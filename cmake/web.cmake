# Builds the web console (web/) with npm and Vite in the build directory, and embeds the result in the program as the table of
# src/weir/console/assets.h. It runs only if web/ has changed, and needs no network once the npm packages are installed.
option(WEIR_WEB "embed the web console in the program (needs Node.js)" ON)

set(WEIR_WEB_SOURCE ${CMAKE_SOURCE_DIR}/web)
set(WEIR_WEB_DIR ${CMAKE_BINARY_DIR}/web)
set(WEIR_WEB_NODE_MIN 26)
set(WEIR_WEB_TABLE ${CMAKE_BINARY_DIR}/generated/console/built_assets.cc)
set(WEIR_WEB_BYTES ${CMAKE_BINARY_DIR}/generated/console/built_assets.bin)

function(weir_find_web_tools)
  find_program(WEIR_NODE node)
  find_program(WEIR_NPM npm)
  if(NOT WEIR_NODE OR NOT WEIR_NPM)
    message(FATAL_ERROR "Building the web console requires Node.js ${WEIR_WEB_NODE_MIN} with npm: install it, or configure with -DWEIR_WEB=OFF")
  endif()
  execute_process(COMMAND ${WEIR_NODE} --version OUTPUT_VARIABLE version OUTPUT_STRIP_TRAILING_WHITESPACE)
  string(REPLACE "v" "" version "${version}")
  if(version VERSION_LESS WEIR_WEB_NODE_MIN)
    message(FATAL_ERROR "Building the web console requires node ${WEIR_WEB_NODE_MIN} or newer, but ${WEIR_NODE} is ${version}: "
      "install a newer one, or configure with -DWEIR_WEB=OFF")
  endif()
endfunction()

if(WEIR_WEB)
  weir_find_web_tools()

  # The inputs of npm ci, then those of the Vite build. Tests and the development server are excluded.
  set(packages package.json package-lock.json .npmrc)
  set(settings index.html vite.config.ts svelte.config.js tsconfig.json embed.mjs)
  list(TRANSFORM packages PREPEND ${WEIR_WEB_SOURCE}/)
  list(TRANSFORM settings PREPEND ${WEIR_WEB_SOURCE}/)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${WEIR_WEB_SOURCE}/src/*)

  add_custom_command(OUTPUT ${WEIR_WEB_DIR}/packages.done
    COMMAND ${CMAKE_COMMAND} -E make_directory ${WEIR_WEB_DIR}
    COMMAND ${CMAKE_COMMAND} -E copy ${packages} ${WEIR_WEB_DIR}
    COMMAND ${CMAKE_COMMAND} -E chdir ${WEIR_WEB_DIR} ${WEIR_NPM} ci --omit=dev --ignore-scripts --no-audit --no-fund --loglevel=error
    COMMAND ${CMAKE_COMMAND} -E touch ${WEIR_WEB_DIR}/packages.done
    DEPENDS ${packages} COMMENT "Fetching the web console's npm packages" VERBATIM)

  # Vite resolves packages relative to the sources, so copy the sources next to node_modules.
  add_custom_command(OUTPUT ${WEIR_WEB_TABLE} ${WEIR_WEB_BYTES}
    COMMAND ${CMAKE_COMMAND} -E rm -rf ${WEIR_WEB_DIR}/src ${WEIR_WEB_DIR}/dist
    COMMAND ${CMAKE_COMMAND} -E copy_directory ${WEIR_WEB_SOURCE}/src ${WEIR_WEB_DIR}/src
    COMMAND ${CMAKE_COMMAND} -E copy ${settings} ${WEIR_WEB_DIR}
    COMMAND ${CMAKE_COMMAND} -E chdir ${WEIR_WEB_DIR} ${WEIR_NODE} node_modules/vite/bin/vite.js build --logLevel warn
    COMMAND ${WEIR_NODE} ${WEIR_WEB_DIR}/embed.mjs ${WEIR_WEB_DIR}/dist ${WEIR_WEB_TABLE} ${WEIR_WEB_BYTES}
    DEPENDS ${WEIR_WEB_DIR}/packages.done ${settings} ${sources} COMMENT "Building the web console" VERBATIM)
  # The assembler includes this file, which the compiler's dependency output does not list.
  set_source_files_properties(${WEIR_WEB_TABLE} PROPERTIES OBJECT_DEPENDS ${WEIR_WEB_BYTES})
else()
  # Embed a single page that says that the web console is disabled.
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${WEIR_WEB_SOURCE}/off.html)
  file(READ ${WEIR_WEB_SOURCE}/off.html page)
  file(CONFIGURE OUTPUT ${WEIR_WEB_TABLE} @ONLY CONTENT "// Written by cmake/web.cmake: this program was configured without pages.
#include \"weir/console/assets.h\"

std::span<const weir::console::Asset> weir::console::built_assets() {
  static constexpr Asset kAssets[] = {{\"/index.html\", \"text/html; charset=utf-8\", R\"(\"off\")\", R\"page(@page@)page\", {}, {}}};
  return kAssets;
}
")
endif()

set_source_files_properties(${WEIR_WEB_TABLE} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
set(WEIR_GENERATED_console ${WEIR_WEB_TABLE})
