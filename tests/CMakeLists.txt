# Adds each test_NAME.py of the current folder as the test <prefix>_NAME. The program is $WEIR.
function(weir_add_python_tests prefix)
  find_program(PYTHON3 python3 REQUIRED)
  file(GLOB modules CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} test_*.py)
  foreach(module ${modules})
    string(REGEX REPLACE "^test_(.*)\\.py$" "${prefix}_\\1" name ${module})
    add_test(NAME ${name} COMMAND ${PYTHON3} -B -m unittest ${module} WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
    set_tests_properties(${name} PROPERTIES TIMEOUT 600 ENVIRONMENT WEIR=$<TARGET_FILE:weir>
                         SKIP_REGULAR_EXPRESSION "\nOK \\(skipped=")
  endforeach()
endfunction()

# Tests that are programs of their own; unit tests lie beside the code.
foreach(folder sim fuzz golden crash bench cli sql alert monitoring process released streaming data failover)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
