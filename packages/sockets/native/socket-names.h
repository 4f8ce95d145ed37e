// The methods that set or read the ends of a socket. A name is the bytes of a struct sockaddr.
#pragma once

#include <errno.h>
#include <sys/socket.h>

#include "arguments.h"

namespace {

// bind(name), connect(name)
template <int (*Act)(int, const sockaddr*, socklen_t)>
napi_value WithName(napi_env env, napi_callback_info info) {
  Call call;
  Bytes name;
  if (!Begin(env, info, &call) || !ToBytes(env, call.arguments[0], &name)) return nullptr;

  auto* address = reinterpret_cast<const sockaddr*>(name.data);
  return Result(env, Act(call.socket->fd, address, static_cast<socklen_t>(name.length)));
}

// localName(into), remoteName(into): the number of bytes written.
template <int (*GetName)(int, sockaddr*, socklen_t*)>
napi_value NameOf(napi_env env, napi_callback_info info) {
  Call call;
  Bytes name;
  if (!Begin(env, info, &call) || !ToBytes(env, call.arguments[0], &name)) return nullptr;

  auto length = static_cast<socklen_t>(name.length);
  int result = GetName(call.socket->fd, reinterpret_cast<sockaddr*>(name.data), &length);
  return result < 0 ? FromInt(env, -errno) : FromInt(env, length);
}

// listen(backlog)
napi_value Listen(napi_env env, napi_callback_info info) {
  Call call;
  int32_t backlog;
  if (!Begin(env, info, &call) || !ToInt(env, call.arguments[0], &backlog)) return nullptr;

  return Result(env, listen(call.socket->fd, backlog));
}

}  // namespace
