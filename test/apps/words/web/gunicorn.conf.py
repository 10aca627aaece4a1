bind = "0.0.0.0:8000"
threads = 4
forwarded_allow_ips = "*"
