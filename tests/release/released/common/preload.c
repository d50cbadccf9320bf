// Preloaded into weir, so that it finds the clock, the ports and the lake directory with which the archives were written.
//
// FIXTURE_CLOCK names a file with an int64: the seconds that are added to the wall clock. It may change at any time.
// FIXTURE_PORTS lists the real port of each stored port, from kFirstPort on.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum { kFirstPort = 19000, kPortsMax = 16, kUnconfiguredStatus = 97 };
static const char kLake[] = "/proc/self/cwd/lake";

static const volatile int64_t* clock_shift;
static uint16_t stored_ports[kPortsMax];
static uint16_t real_ports[kPortsMax];
static int port_count;

__attribute__((constructor)) static void configure(void) {
  const char* const path = getenv("FIXTURE_CLOCK");
  char* ports = getenv("FIXTURE_PORTS");
  if (path == NULL || ports == NULL) _exit(kUnconfiguredStatus);
  const int fd = open(path, O_RDONLY);
  clock_shift = mmap(NULL, sizeof *clock_shift, PROT_READ, MAP_SHARED, fd, 0);
  if (clock_shift == MAP_FAILED) _exit(kUnconfiguredStatus);
  close(fd);
  for (; *ports != '\0'; ++port_count) {
    if (port_count == kPortsMax) _exit(kUnconfiguredStatus);
    stored_ports[port_count] = htons(kFirstPort + port_count);
    real_ports[port_count] = htons(strtol(ports, &ports, 10));
  }
}

int clock_gettime(clockid_t clock, struct timespec* time) {
  const int result = (int)syscall(SYS_clock_gettime, clock, time);
  const int is_wall_clock = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE;
  if (result == 0 && is_wall_clock && clock_shift != NULL) time->tv_sec += *clock_shift;
  return result;
}

static uint16_t translated(uint16_t port, const uint16_t* from, const uint16_t* to) {
  for (int i = 0; i < port_count; ++i) {
    if (port == from[i]) return to[i];
  }
  return port;
}

// The port has the same offset in IPv4 and IPv6 addresses.
static void translate(struct sockaddr_in* address, const uint16_t* from, const uint16_t* to) {
  if (address->sin_family != AF_INET && address->sin_family != AF_INET6) return;
  address->sin_port = translated(address->sin_port, from, to);
}

static int call_with_real_port(long call, int fd, const struct sockaddr* address, socklen_t size) {
  struct sockaddr_storage copy = {0};
  memcpy(&copy, address, size < sizeof copy ? size : sizeof copy);
  translate((struct sockaddr_in*)&copy, stored_ports, real_ports);
  return (int)syscall(call, fd, &copy, size);
}

int bind(int fd, __CONST_SOCKADDR_ARG address, socklen_t size) {
  return call_with_real_port(SYS_bind, fd, address.__sockaddr__, size);
}

int connect(int fd, __CONST_SOCKADDR_ARG address, socklen_t size) {
  return call_with_real_port(SYS_connect, fd, address.__sockaddr__, size);
}

int getsockname(int fd, __SOCKADDR_ARG address, socklen_t* size) {
  const int result = (int)syscall(SYS_getsockname, fd, address.__sockaddr__, size);
  if (result == 0) translate(address.__sockaddr_in__, real_ports, stored_ports);
  return result;
}

// A node asks the kernel for the account of a local client, by the ports of its connection.
static int is_socket_query(int fd, const void* message, size_t size) {
  int domain = 0;
  socklen_t domain_size = sizeof domain;
  if (size < NLMSG_LENGTH(sizeof(struct inet_diag_req_v2))) return 0;
  getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &domain_size);
  return domain == AF_NETLINK && ((const struct nlmsghdr*)message)->nlmsg_type == SOCK_DIAG_BY_FAMILY;
}

ssize_t send(int fd, const void* message, size_t size, int flags) {
  struct {
    struct nlmsghdr header;
    struct inet_diag_req_v2 request;
  } query;
  if (size == sizeof query && is_socket_query(fd, message, size)) {
    message = memcpy(&query, message, size);
    query.request.id.idiag_dport = translated(query.request.id.idiag_dport, stored_ports, real_ports);
  }
  return syscall(SYS_sendto, fd, message, size, flags, NULL, 0);
}

ssize_t recv(int fd, void* message, size_t size, int flags) {
  const ssize_t result = syscall(SYS_recvfrom, fd, message, size, flags, NULL, NULL);
  if (result > 0 && is_socket_query(fd, message, result)) {
    struct inet_diag_msg* const found = NLMSG_DATA(message);
    found->id.idiag_dport = translated(found->id.idiag_dport, real_ports, stored_ports);
  }
  return result;
}

// An Iceberg table stores its resolved path, and cannot be moved. This path stays valid in any working directory.
char* realpath(const char* path, char* resolved) {
  if (strncmp(path, kLake, strlen(kLake)) == 0) return resolved == NULL ? strdup(path) : strcpy(resolved, path);
  char* (*const next)(const char*, char*) = dlsym(RTLD_NEXT, "realpath");
  return next(path, resolved);
}
