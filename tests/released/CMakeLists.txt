# Data that earlier releases stored can be opened without loss.
set(here ${CMAKE_CURRENT_SOURCE_DIR})
weir_add_test(released_directories quick released COMMAND ${here}/run ${WEIR_PROGRAM})
foreach(variant clean unclean edited joined)
  weir_add_test(released_sql_${variant} quick released COMMAND ${PYTHON3} ${here}/sql/run ${WEIR_PROGRAM} ${variant})
endforeach()
weir_add_test(released_sql_plans quick released COMMAND ${PYTHON3} ${here}/sql/plans ${WEIR_PROGRAM})
weir_add_python_tests(released_a1ebaf20 quick released FOLDER a1ebaf20)
weir_add_python_tests(released_25575033 ci released FOLDER 25575033)
