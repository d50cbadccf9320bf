# Data formats, the schema registry and MQTT, with real clients.
weir_add_python_tests(data)
