// The methods around setsockopt and getsockopt.
#pragma once

#include <errno.h>
#include <linux/filter.h>
#include <stdint.h>
#include <sys/socket.h>

#include "arguments.h"

#ifndef SO_ATTACH_FILTER
#define SO_ATTACH_FILTER 26
#define SO_DETACH_FILTER 27
#endif

namespace {

// setInt(level, option, value)
napi_value SetInt(napi_env env, napi_callback_info info) {
  Call call;
  int32_t level, option, value;
  if (!Begin(env, info, &call) || !ToInt(env, call.arguments[0], &level) || !ToInt(env, call.arguments[1], &option) ||
      !ToInt(env, call.arguments[2], &value)) {
    return nullptr;
  }

  return Result(env, setsockopt(call.socket->fd, level, option, &value, sizeof value));
}

// setBytes(level, option, bytes)
napi_value SetBytes(napi_env env, napi_callback_info info) {
  Call call;
  int32_t level, option;
  Bytes bytes;
  if (!Begin(env, info, &call) || !ToInt(env, call.arguments[0], &level) || !ToInt(env, call.arguments[1], &option) ||
      !ToBytes(env, call.arguments[2], &bytes)) {
    return nullptr;
  }

  return Result(env, setsockopt(call.socket->fd, level, option, bytes.data, static_cast<socklen_t>(bytes.length)));
}

// getBytes(level, option, into): the number of bytes written.
napi_value GetBytes(napi_env env, napi_callback_info info) {
  Call call;
  int32_t level, option;
  Bytes bytes;
  if (!Begin(env, info, &call) || !ToInt(env, call.arguments[0], &level) || !ToInt(env, call.arguments[1], &option) ||
      !ToBytes(env, call.arguments[2], &bytes)) {
    return nullptr;
  }

  auto length = static_cast<socklen_t>(bytes.length);
  int result = getsockopt(call.socket->fd, level, option, bytes.data, &length);
  return result < 0 ? FromInt(env, -errno) : FromInt(env, length);
}

// filter(program): attaches an array of struct sock_filter. An empty array detaches the filter.
napi_value Filter(napi_env env, napi_callback_info info) {
  Call call;
  Bytes bytes;
  if (!Begin(env, info, &call) || !ToBytes(env, call.arguments[0], &bytes)) return nullptr;

  int fd = call.socket->fd;
  size_t count = bytes.length / sizeof(sock_filter);
  if (count == 0) {
    int none = 0;
    int result = setsockopt(fd, SOL_SOCKET, SO_DETACH_FILTER, &none, sizeof none);
    // ENOENT means that the socket had no filter, which is the wanted state.
    return result < 0 && errno == ENOENT ? FromInt(env, 0) : Result(env, result);
  }

  // The kernel takes a 16-bit count, so a longer program would be truncated.
  if (count > UINT16_MAX) return FromInt(env, -EINVAL);
  sock_fprog program = {static_cast<uint16_t>(count), reinterpret_cast<sock_filter*>(bytes.data)};
  return Result(env, setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program));
}

}  // namespace
