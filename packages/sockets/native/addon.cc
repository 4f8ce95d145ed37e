// A thin Node-API layer over Linux sockets. It is protocol-agnostic: TypeScript encodes socket addresses, options,
// filters and messages as bytes. On top of the plain system calls it adds readiness polling (uv_poll on the
// environment's event loop) and batched reads (recvmmsg).
//
// Every method returns 0 or a count, or a negative errno. src/native.ts declares their types.
//
// This file lists the exports. Each header has one job, and is compiled only as a part of this file, so that the
// binary exports none of its functions.

#define NAPI_VERSION 8
#include <node_api.h>

#include <stdlib.h>

#include "environment.h"
#include "heartbeat-control.h"
#include "open-close.h"
#include "receive.h"
#include "send.h"
#include "socket-names.h"
#include "socket-options.h"
#include "socket.h"
#include "system.h"

// Digest of the sources, for detecting outdated prebuilds.
extern "C" __attribute__((visibility("default"), used)) const char carillon_sockets_source[] = SOURCE_DIGEST;

namespace {

napi_value Fail(napi_env env, Environment* environment) {
  free(environment);
  napi_throw_error(env, nullptr, "the socket addon could not be set up");
  return nullptr;
}

}  // namespace

// Runs once in each environment that loads the addon.
NAPI_MODULE_INIT() {
  auto* environment = static_cast<Environment*>(calloc(1, sizeof(Environment)));
  if (environment == nullptr) return Fail(env, environment);
  environment->env = env;

  const napi_property_descriptor methods[] = {
#define METHOD(name, function) {name, nullptr, function, nullptr, nullptr, nullptr, napi_default_method, nullptr}
      METHOD("open", Open),
      METHOD("adopt", Adopt),
      METHOD("close", CloseSocket),
      METHOD("closeLater", CloseLater),
      METHOD("detach", Detach),
      METHOD("duplicate", Duplicate),
      METHOD("setInt", SetInt),
      METHOD("setBytes", SetBytes),
      METHOD("getBytes", GetBytes),
      METHOD("filter", Filter),
      METHOD("bind", WithName<bind>),
      METHOD("connect", WithName<connect>),
      METHOD("localName", NameOf<getsockname>),
      METHOD("remoteName", NameOf<getpeername>),
      METHOD("listen", Listen),
      METHOD("send", Send),
      METHOD("sendLater", SendLater),
      METHOD("sendTo", SendTo),
      METHOD("receive", Receive),
      METHOD("writable", Writable),
      METHOD("heartbeats", SetHeartbeats),
  };

  napi_value socket_class, arena;
  if (napi_get_uv_event_loop(env, &environment->loop) != napi_ok ||
      napi_define_class(env, "Socket", NAPI_AUTO_LENGTH, Construct, environment, sizeof methods / sizeof *methods, methods,
                        &socket_class) != napi_ok ||
      napi_create_object(env, &arena) != napi_ok || !MakeArena(env, environment, arena) ||
      napi_create_reference(env, arena, 1, &environment->arena) != napi_ok ||
      napi_create_reference(env, socket_class, 1, &environment->socket_class) != napi_ok) {
    return Fail(env, environment);
  }

  const napi_property_descriptor surface[] = {
      {"Socket", nullptr, nullptr, nullptr, nullptr, socket_class, napi_enumerable, nullptr},
      {"arena", nullptr, nullptr, nullptr, nullptr, arena, napi_enumerable, nullptr},
      METHOD("interfaceIndex", InterfaceIndex),
      METHOD("interfaceName", InterfaceName),
      METHOD("schedule", Schedule),
      METHOD("trimMemory", TrimMemory),
#undef METHOD
  };
  if (napi_define_properties(env, exports, sizeof surface / sizeof *surface, surface) != napi_ok ||
      napi_add_async_cleanup_hook(env, CleanUp, environment, &environment->cleanup) != napi_ok) {
    return Fail(env, environment);
  }
  return exports;
}
