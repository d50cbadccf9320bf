# Failover of SQL jobs, with real nodes. The longer scenarios need WEIR_LONG=1.
weir_add_python_tests(failover)
