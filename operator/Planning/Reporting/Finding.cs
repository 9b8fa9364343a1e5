// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning.Reporting;

/// <summary>The status, reason and message of a condition.</summary>
/// <param name="Status">The condition status, or null for Unknown.</param>
/// <param name="Reason">One word in CamelCase.</param>
/// <param name="Message">A human-readable explanation.</param>
internal sealed record Finding(bool? Status, string Reason, string Message);
