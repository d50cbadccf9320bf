# ARM64 under emulation, compared with this build. Emulation is too slow to share the cores with other tests.
set(here ${CMAKE_CURRENT_SOURCE_DIR})
set(alone LIMIT 21600 PROPERTIES RUN_SERIAL ON)
weir_add_test(arm_build full arm ${alone} FIXTURES_SETUP arm_packages COMMAND ${here}/provide-packages)
weir_add_test(arm_unit full arm ENVIRONMENT WEIR_ROBUST_ROUNDS=1 ${alone} FIXTURES_REQUIRED arm_packages COMMAND ${here}/unit-tests)
weir_add_python_tests(arm full arm PROPERTIES RUN_SERIAL ON FIXTURES_REQUIRED arm_packages)
