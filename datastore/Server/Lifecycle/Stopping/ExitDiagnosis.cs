// SPDX-License-Identifier: Apache-2.0

using System.Net.Sockets;
using Raft.Consensus;
using Raft.Protocol;
using Raft.Server.Connections.Tls;
using Raft.Server.Settings;
using Raft.Storage;
using Raft.Storage.Log;

namespace Raft.Server.Lifecycle.Stopping;

/// <summary>
/// Why a member cannot start or must stop, the remedy, and the exit code. Exceptions state only causes, because the code that throws one
/// does not know whether it has met damage or only a symptom of something harmless, such as a wrong owner.
/// </summary>
internal sealed record ExitDiagnosis(int ExitCode, string Cause, string Remedy)
{
    public string Message => $"{Cause} {Remedy}".TrimEnd();

    /// <param name="memberId">The ID in the data directory, if it could be read.</param>
    /// <param name="hasStarted">Whether the member was running.</param>
    public static ExitDiagnosis Of(Exception error, ServerOptions options, ulong? memberId, bool hasStarted)
    {
        while (error is AggregateException or TypeInitializationException && error.InnerException is { } wrapped)
        {
            error = wrapped;
        }

        var remedies = new ExitRemedies(options, (error as CannotStartException)?.MemberId ?? memberId);
        var cause = Describe(error);
        var root = error.GetBaseException();
        return error switch
        {
            NewerDataException => new(ExitCodes.DataTooNew, cause, ""),
            CannotStartException { IsDataDamaged: true } => Damage(remedies.Replace),
            CannotStartException { IsWrongDirectory: true } or ForeignLogException => Obstacle(remedies.FindDirectory),
            CannotStartException => Obstacle(""),
            DataDirectoryException { Problem: DataDirectoryProblem.InUse } => Obstacle(ExitRemedies.StopOtherProcess),
            _ when root is DllNotFoundException => Obstacle(ExitRemedies.InstallLibrary),
            _ when root is OutOfMemoryException => Obstacle(ExitRemedies.AddMemory),
            _ when ExitRemedies.ForSystemError(error) is { } remedy => Obstacle(remedy),
            IOException or UnauthorizedAccessException or DataLossException or CertificateException
                when DeniedFile.Find(options.DataDirectory) is { } denied => Obstacle(remedies.GrantAccess(denied)),
            CertificateException => Obstacle(""),
            _ when IsDenied(error) => Obstacle(ExitRemedies.CheckAccess),
            DataDirectoryException { Problem: DataDirectoryProblem.Inaccessible } => Obstacle(ExitRemedies.CheckDirectory),
            DataDirectoryException { Problem: DataDirectoryProblem.UnknownContent } => Obstacle(remedies.FindDirectory),
            _ when error is DataLossException || DataDamage.IsReportedBy(error) => Damage(remedies.Replace),
            _ when root is SocketException => Obstacle(ExitRemedies.CheckAddresses),
            IOException or InvalidDataException => Unknown(remedies.CheckDisk),
            _ => Unknown(ExitRemedies.ReportBug),
        };

        ExitDiagnosis Obstacle(string remedy) => new(ExitCodes.CannotStart, cause, remedy);

        ExitDiagnosis Damage(string remedy) => new(ExitCodes.DataDamaged, cause, remedy);

        ExitDiagnosis Unknown(string remedy) => new(hasStarted ? ExitCodes.Failed : ExitCodes.CannotStart, cause, remedy);
    }

    private static bool IsDenied(Exception? error) => error is not null
        && (error is UnauthorizedAccessException || error.Message.Contains("Permission denied", StringComparison.Ordinal)
            || error.Message.Contains("Operation not permitted", StringComparison.Ordinal) || IsDenied(error.InnerException));

    /// <summary>Returns the messages of an error and its causes. That of an unexpected exception says little without its type.</summary>
    private static string Describe(Exception error)
    {
        var text = error switch
        {
            InsufficientMemoryException => error.Message,
            OutOfMemoryException => "The member has run out of memory",
            IOException or UnauthorizedAccessException or InvalidDataException or SocketException or DllNotFoundException
                or CannotStartException or CertificateException or NewerDataException or DataLossException => error.Message,
            _ => $"{error.GetType().Name}: {error.Message}",
        };
        var sentence = text.ReplaceLineEndings(" ").TrimEnd(' ', '.') + ".";
        return error.InnerException is { } inner && !text.Contains(inner.Message, StringComparison.Ordinal)
            ? $"{sentence} {Describe(inner)}"
            : sentence;
    }
}
